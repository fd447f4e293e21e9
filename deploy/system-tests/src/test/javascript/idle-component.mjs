// An xmpp.js component with the library's defaults, which sends nothing by itself; see IdleComponent.java.
import { component } from "@xmpp/component";

const [host, domain] = process.argv.slice(2);
const bridge = component({ service: `xmpp://${host}:5223`, domain, password: process.env.SECRET });

/** @param {Error} error */
function report(error) {
  console.log(`error: ${error.name} ${error.message}`);
}

bridge.on("error", report);
bridge.on("online", () => console.log("online"));
bridge.on("stanza", (stanza) => stanza.is("message") && console.log(`message: ${stanza.getChildText("body")}`));
bridge.start().catch(report);
