// An outside guest's call while its edge fails, for EdgeCallsIT. Usage: node edge-loss.mjs BROWSER LINK INSIDE_LINK INSIDE_HOST. The
// script and the guest's BROWSER run on the outside host. INSIDE_HOST is the command prefix that enters the host of the other guest.
import { Participant } from "./participant.mjs";
import { kill, recover, request } from "./recovery.mjs";

const [engine, link, insideLink, insideHost] = process.argv.slice(2);
const people = await Promise.all([Participant.start("Ann", engine), Participant.start("Ben", "chromium", insideHost)]);
const [ann, ben] = people;

try {
  for (const [person, address] of [[ann, `${link}&relay`], [ben, insideLink]]) {
    await person.page.goto(address);
    await person.submit();
  }
  await recover(ann, ben, Date.now(), engine, "joining");
  await request("UNDRAIN");
  await recover(ann, ben, await kill("the edge"), engine, "the loss of the edge");
  for (const person of people) await person.press("Leave");
} catch (failure) {
  console.log(`FAILED ${failure}; the pages show: ${await Promise.all(people.map((person) => person.text()))}`.replace(/\n/g, " "));
} finally {
  await Promise.all(people.map((person) => person.close()));
  process.stdin.destroy();
}
