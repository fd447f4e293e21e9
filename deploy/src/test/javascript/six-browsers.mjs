// A call of six browsers with small video, for PerceivedCallsIT. Usage: node six-browsers.mjs LINK. Each participant speaks in turn,
// and the loudspeakers of the other five must play that voice.
import { Participant } from "./participant.mjs";

const [link] = process.argv.slice(2);
const people = [];
const others = (person) => people.filter((other) => other !== person);

try {
  for (const name of ["Ann", "Ben", "Cyd", "Dan", "Eli", "Fay"]) {
    const person = await Participant.start(name, name === "Fay" ? "firefox" : "chromium");
    people.push(person);
    await person.page.goto(link);
    await person.reads("", ".mirror video");
    await person.press("Microphone");
    await person.submit();
    await person.reads("Leave", ".controls");
  }
  for (const person of people) await Promise.all(others(person).map(({ name }) => person.sees(name)));
  console.log("OK everyone sees everyone");
  for (const speaker of people) {
    await Promise.all(people.map((person) => person.hearsNothing()));
    await speaker.press("Microphone");
    await Promise.all([speaker.hearsNothing(), ...others(speaker).map((person) => person.hears())]);
    await speaker.press("Microphone");
  }
  console.log("OK everyone hears everyone");
  for (const error of people.flatMap(({ errors }) => errors)) console.log(`FAILED ${error}`);
} catch (failure) {
  console.log(`FAILED ${failure.stack}; ${people.flatMap(({ errors }) => errors)}`.replace(/\n/g, " "));
  for (const person of people) console.log(`${person.name} reads:`, JSON.stringify(await person.text()));
} finally {
  await Promise.all(people.map((person) => person.close()));
}
