// An xmpp.js component with the library's defaults; see BeaconProgram.java.
import { component, xml } from "@xmpp/component";

const [port, domain, user, machine] = process.argv.slice(2);
const bridge = component({ service: `xmpp://127.0.0.1:${port}`, domain, password: process.env.SECRET });
let term = "";

/** @param {Error} error */
function report(error) {
  console.error(`xmpp.js on machine ${machine}: ${error.name} ${error.message}`);
}

bridge.on("error", report);
bridge.on("online", () => (term = `${machine} ${Date.now()}`));
bridge.iqCallee.get("urn:xmpp:ping", "ping", () => true);
bridge.start().catch(report);
setInterval(() => {
  if (bridge.status === "online") {
    bridge.send(xml("message", { type: "headline", to: user }, xml("body", {}, term))).catch(report);
  }
}, 200);
