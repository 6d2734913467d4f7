// The module 'harperdb'.
const { tables, databases } = require('harper/databases');
const { server } = require('harper/server');
const { currentContext } = require('harper/turns');

module.exports = {
	tables, databases, server,
	Resource: require('harper/resource').Resource,
	RequestTarget: require('harper/target').RequestTarget,
	logger: require('harper/logger').logger,
	transaction: require('harper/transactions').transaction,
	createBlob: require('web/blob').createBlob,
	operation: server.operation,
	contentTypes: server.contentTypes,
	getContext: currentContext,
	getUser: () => currentContext()?.user,
};
