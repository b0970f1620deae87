/** `receiver-main ADDRESS`: a webhook's receiver. It prints its URL, and then each body as a line. */
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

const [address = ""] = process.argv.slice(2);

createServer((request, response) => {
  text(request).then(
    (body) => {
      console.log(body);
      response.end();
    },
    // The sender's host was switched off.
    () => response.destroy(),
  );
}).listen(80, address, () => console.log(`http://${address}/`));
