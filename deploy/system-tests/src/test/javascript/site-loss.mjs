// A call while a site fails, for SiteCalls. Usage: node site-loss.mjs EDGE_LINK NODE_LINK OFFICE. Ann joins through the edge of the site that
// fails, and uses only its relay. Ben joins at a node of the other site, from the host that the command prefix OFFICE enters.
import { Participant } from "./participant.mjs";
import { recover, request } from "./recovery.mjs";
import { until } from "./wait.mjs";

const [edgeLink, nodeLink, office] = process.argv.slice(2);
const people = await Promise.all([Participant.start("Ann", "chromium"), Participant.start("Ben", "chromium", office)]);
const [ann, ben] = people;
const relay = () => until("Ann uses a relay", () => ann.page.evaluate(() => window.relayAddress()));

try {
  for (const [person, address] of [[ann, `${edgeLink}&relay`], [ben, nodeLink]]) {
    await person.page.goto(address);
    await person.submit();
  }
  await Promise.all([ann.hears(), ben.hears()]);
  await request("COMPLETE THE OTHER SITE");
  await recover(ann, ben, Date.now(), "two sites", "joining");
  const before = await relay();
  if (before !== new URL(edgeLink).hostname) throw new Error(`Ann's relay is ${before}, and not that of her edge`);
  const millis = await recover(ann, ben, await request("FAIL THE SITE"), "two sites", "the loss of the site");
  if (await relay() === before) throw new Error("Ann still uses the relay of the failed site");
  for (const person of people) await person.press("Leave");
  console.log(`OK ${millis} ms`);
} catch (failure) {
  console.log(`FAILED ${failure}; the pages show: ${await Promise.all(people.map((person) => person.text()))}`.replace(/\n/g, " "));
} finally {
  await Promise.all(people.map((person) => person.close()));
  process.stdin.destroy();
}
