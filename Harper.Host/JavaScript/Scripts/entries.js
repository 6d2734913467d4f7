// What the host may call. An entry whose first argument is the number of a call ends with host.reply or host.refuse.
const { settle, stopped, abandon } = require('harper/turns');
const { link, moduleText, afterStop } = require('modules');
const { mark, pull, message, close } = require('harper/streams');

module.exports = {
	load: require('harper/exports').load,
	request: require('harper/requests').request,
	place: require('harper/residency').place,
	neighbour: (...values) => require('harper/neighbours').answer(...values),
	timer: require('web/timers').fire,
	unhandled: (reason) => require('harper/logger').logger.error('A promise was rejected, and nothing waited for it:', reason),
	stopped: (reason) => afterStop(() => stopped(reason)),
	resolve: link,
	settle, abandon, moduleText, mark, pull, message, close,
};
