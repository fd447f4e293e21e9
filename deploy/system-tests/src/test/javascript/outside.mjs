// An administrator runs the relay check from outside the firewall. Usage: node outside.mjs ADDRESS [DIRECTORY], with the password in
// the environment as PASSWORD and the first three bytes of the public addresses as PUBLIC_PREFIX.
// Screenshots go into the directory. The script prints "BLOCK" when the test must close the relay ports.
import { once } from "node:events";
import { launch, visitor } from "./chromium.mjs";

const [address, pictures] = process.argv.slice(2);
// The outside host has no resolver of its own.
const names = [1, 2, 3].map((node) => `MAP node${node}.trestle.test ${process.env.PUBLIC_PREFIX}${node}`);
const browser = await launch(`--host-resolver-rules=${names.join(",")}`);
const context = await visitor(browser, { viewport: { width: 1280, height: 900 } });
const page = await context.newPage();

async function picture(name) {
  if (!pictures) return;
  await page.screenshot({ path: `${pictures}/${name}-desktop.png`, fullPage: true });
  await page.setViewportSize({ width: 390, height: 780 });
  await page.screenshot({ path: `${pictures}/${name}-phone.png`, fullPage: true });
  await page.setViewportSize({ width: 1280, height: 900 });
}

async function check(seconds) {
  await page.goto(`${address}relay-check?seconds=${seconds}`);
  await page.locator("#submission").waitFor();
  const texts = await Promise.all(["h1", ".range .sign", "#submission"].map((part) => page.locator(part).innerText()));
  console.log(`OK ${texts.join(" | ")}`);
}

try {
  await context.request.post(`${address}api/login`, { headers: { "x-trestle": "1" }, data: { user: "admin", password: process.env.PASSWORD } });
  await check(20);
  await picture("relay-check-open");
  console.log("BLOCK");
  await once(process.stdin, "data");
  process.stdin.destroy();
  await check(8);
  await picture("relay-check-blocked");
  await page.goto(`${address}#/doctor`);
  console.log(`OK ${await page.locator(".questions li").nth(2).innerText()}`.replace(/\s+/g, " "));
  await picture("doctor-outside");
} catch (failed) {
  console.log(`FAILED ${failed}; the page says: ${await page.locator("body").innerText().catch(() => "nothing")}`);
  process.exitCode = 1;
} finally {
  await browser.close();
}
