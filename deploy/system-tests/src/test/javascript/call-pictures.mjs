// Takes the screenshots of the form and the invitation in docs/how-to/take-part-in-a-call.md. Usage, with the link of a space that
// has a passcode: node call-pictures.mjs LINK ../../../../../docs/pictures
import { drawPerson } from "./drawn-camera.mjs";
import { Participant } from "./participant.mjs";

/** Runs in the page. Gives Chromium's simulated devices the names of ordinary ones. */
function nameDevices() {
  const names = { audioinput: "Built-in microphone", audiooutput: "Built-in speakers", videoinput: "Built-in camera" };
  Object.defineProperty(MediaDeviceInfo.prototype, "label", { get() { return names[this.kind]; } });
}

const [link, directory] = process.argv.slice(2);
const guest = await Participant.start("Ben Okafor", "chromium"), { page } = guest;
const take = (name) => page.waitForTimeout(1500).then(() => page.screenshot({ path: `${directory}/call-${name}.png` }));
try {
  await page.addInitScript(drawPerson, 1);
  await page.addInitScript(nameDevices);
  await page.setViewportSize({ width: 1280, height: 760 });
  await page.goto(link);
  await page.locator("#name").fill(guest.name);
  await page.locator(".mirror video").waitFor();
  await take("form");
  await guest.submit();
  await guest.press("Invite");
  await page.getByRole("dialog").waitFor();
  await take("invitation");
} finally {
  await guest.close();
}
