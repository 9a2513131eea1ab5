// Mock console and VNC servers, because simulated guests have neither.

/** Routes the page's websockets to `guest(socket)`, gives hosts the console and screen capabilities, and counts ticket requests. */
export async function mockRelay(page, guest) {
  const counts = { tickets: 0 };
  await page.route("**/v1/hosts?*", async (route) => {
    const response = await route.fetch();
    const { hosts, ...rest } = await response.json();
    await route.fulfill({ response, json: { ...rest, hosts: hosts.map((host) => ({ ...host, capabilities: [...host.capabilities, "console", "screen"] })) } });
  });
  await page.route("**/vms/*:ticket", (route) => {
    counts.tickets++;
    return route.fulfill({ json: { ticket: "one", address: "n1" } });
  });
  await page.routeWebSocket("**/v1/relay?*", guest);
  // noVNC checks only the socket's own prototype for its methods, but Playwright's mock inherits them.
  await page.addInitScript(() => {
    const { constructor, ...inherited } = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(WebSocket.prototype));
    Object.defineProperties(WebSocket.prototype, inherited);
  });
  return counts;
}

/** Sends the empty message with which a node reports that it has reached the guest. */
export const reportReached = (socket) => socket.send(Buffer.alloc(0));

const WIDTH = 64;
const HEIGHT = 48;
/** The length of each VNC client message, by its first byte. */
const LENGTHS = { 0: () => 20, 2: (data) => 4 + 4 * data.readUInt16BE(2), 3: () => 10, 4: () => 8, 5: () => 6, 6: (data) => 8 + Math.abs(data.readInt32BE(4)) };

/** A VNC server (RFB 3.8) that shows a grey screen and records key presses. */
export function screen(socket, keys) {
  const begin = [
    [12, () => Buffer.from([1, 1])],
    [1, () => Buffer.alloc(4)],
    [1, welcome],
  ];
  let data = Buffer.alloc(0);
  reportReached(socket);
  socket.send(Buffer.from("RFB 003.008\n"));
  socket.onMessage((message) => {
    data = Buffer.concat([data, message]);
    while (data.length) {
      const [length, response] = begin[0] ?? [LENGTHS[data[0]](data), undefined];
      if (data.length < length) return;
      const one = data.subarray(0, length);
      data = data.subarray(length);
      if (response) socket.send(begin.shift()[1]());
      else if (one[0] === 3 && !one[1]) socket.send(picture());
      else if (one[0] === 4 && one[1]) keys.push(one.readUInt32BE(4));
    }
  });
}

function welcome() {
  const name = Buffer.from("guest");
  const head = Buffer.alloc(24);
  head.writeUInt16BE(WIDTH, 0);
  head.writeUInt16BE(HEIGHT, 2);
  Buffer.from([32, 24, 0, 1, 0, 255, 0, 255, 0, 255, 0, 8, 16, 0, 0, 0]).copy(head, 4);
  head.writeUInt32BE(name.length, 20);
  return Buffer.concat([head, name]);
}

/** One rectangle of raw pixels. */
function picture() {
  const head = Buffer.alloc(16);
  head.writeUInt16BE(1, 2);
  head.writeUInt16BE(WIDTH, 8);
  head.writeUInt16BE(HEIGHT, 10);
  return Buffer.concat([head, Buffer.alloc(4 * WIDTH * HEIGHT, 128)]);
}
