// Networks that fail on command: the links between nodes, and the way of one browser to them.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect, createServer as createRelay } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** Nodes reach each other through these relays, which keep the caller's address. While `isCut`, each node is alone. */
export async function startLinks(hosts) {
  const open = new Set(), links = { isCut: false, urlOf: host => `wss://${host}:9934` };
  links.cut = () => {
    links.isCut = true;
    for (const socket of open) socket.destroy();
  };
  await Promise.all(hosts.map(host => once(createRelay({ noDelay: true }, from => {
    if (links.isCut) return from.destroy();
    const to = connect({ host, port: 9933, localAddress: from.remoteAddress, noDelay: true });
    for (const [one, other] of [[from, to], [to, from]]) {
      open.add(one.unref().on('error', () => undefined).on('close', () => open.delete(one) && other.destroy()));
      one.pipe(other);
    }
  }).listen(9934, host).unref(), 'listening')));
  return links;
}

/**
 * The one address of a browser. `leadTo` breaks what is open, and names the nodes that get its requests in turn: none is no network.
 * The next `losing` rounds reach their node, and their answers do not come back. `heard` has all that came on streams.
 * While `page` is set, every request gets a maintenance page with its `status` and `type`.
 */
export async function startGateway(address) {
  let [nodes, turn] = [[], 0];
  const gateway = { url: `http://${address}:9926`, losing: 0, lost: 0, heard: '', paths: [] };
  const server = createServer(async (question, answer) => {
    const { method, url: path, headers } = question, body = await buffer(question).catch(() => undefined);
    if (gateway.page) return answer.writeHead(gateway.page.status, { 'content-type': gateway.page.type }).end('<h1>Back soon</h1>');
    if (nodes.length === 0 || !body) return answer.destroy();
    gateway.paths.push(path);
    const isLost = body.includes('"writes":') && gateway.losing > 0 && gateway.losing--;
    const passed = request({ host: nodes[turn++ % nodes.length], port: 9926, method, path, headers, agent: false }, reply => {
      if (isLost) return answer.destroy(void (gateway.lost += Number(reply.statusCode === 200)));
      const { connection: _, ...kept } = reply.headers;
      answer.writeHead(reply.statusCode, kept).flushHeaders();
      if (path.endsWith('harper-live')) reply.on('data', part => gateway.heard += part);
      reply.on('error', () => answer.destroy()).pipe(answer);
    });
    passed.on('error', () => answer.destroy());
    answer.on('close', () => passed.destroy());
    passed.end(body);
  });
  gateway.leadTo = (...hosts) => {
    [nodes, gateway.heard] = [hosts, ''];
    server.closeAllConnections();
  };
  await once(server.listen(9926, address).unref(), 'listening');
  return gateway;
}
