// A person signs in at Glewlwyd and uses the pages, for SingleSignOnIT. Usage: node sso.mjs ORIGIN [PICTURES]. The administrator alice
// has the password in the environment variable PASSWORD.
import assert from "node:assert/strict";
import { launch, visitor } from "./chromium.mjs";
import { inspect as inspectPage } from "./inspect.mjs";

const [origin, pictures] = process.argv.slice(2);
const NAME = "<img src=x onerror=alert(1)> Work phone with a long name";
const browser = await launch();
const passed = (step) => console.log(`OK ${step}`);
const inspect = (page, name) => inspectPage(page, `sso-${name}`, pictures);
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

try {
  const page = await (await visitor(browser)).newPage(), dialog = page.getByRole("dialog");
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => page.url().startsWith(origin) && console.log(`FAILED a script: ${error}`));
  page.on("console", (line) => line.text().includes("Content Security Policy") && console.log(`FAILED ${line.text()}`));

  await page.goto(`${origin}/join?user`);
  await page.locator("#id").fill("1234567");
  await page.locator("#name").fill("Alice");
  await page.getByRole("button", { name: "Use single sign-on" }).waitFor();
  await inspect(page, "join");
  await press(page, "Use single sign-on");
  await page.locator("#username").fill("alice");
  await page.locator("#password").fill(process.env.PASSWORD);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Continue" }).first().click();
  await page.getByText("Signed in as").waitFor();
  assert.deepEqual([await page.locator("#id").inputValue(), await page.locator("#name").inputValue()], ["1234567", "Alice"]);
  await inspect(page, "join-signed-in");
  const sent = [];
  page.on("websocket", (socket) => socket.on("framesent", ({ payload }) => sent.push(String(payload))));
  await page.locator("form .main").click();
  await page.locator("main.failed").waitFor(); // No space has this call ID.
  assert.ok(sent.some((frame) => frame.includes("<admit")), "the page has logged in and asked for a ticket");
  passed("join page");

  await page.goto(`${origin}/devices`);
  await page.getByText("You have no device passwords yet").waitFor();
  await press(page, "New password");
  await page.keyboard.type(NAME);
  await press(dialog, "Create");
  await dialog.waitFor({ state: "detached" });
  assert.match((await page.locator("#password code").textContent()).trim(), /^[a-z2-9]{5}(-[a-z2-9]{5}){3}$/);
  await inspect(page, "issued");
  passed("issued");

  await press(page.getByRole("listitem").filter({ hasText: NAME }), "Revoke");
  await press(dialog, "Revoke");
  await page.getByText("You have no device passwords yet").waitFor();
  assert.equal(await page.locator("#password").count(), 0);
  passed("revoked");

  await page.goto(`${origin}/spaces`);
  await page.getByText("You have no spaces yet").waitFor();
  passed("spaces");

  await page.goto(`${origin}/#/users`);
  await page.getByText("alice@").first().waitFor();
  passed("console");

  await press(page, "Log out");
  await page.getByRole("link", { name: "Use single sign-on" }).waitFor();
  await inspect(page, "console");
  assert.equal(await page.evaluate(() => fetch("/api/sso/passwords").then(({ status }) => status)), 401);
  await page.getByRole("link", { name: "Use single sign-on" }).click();
  // If Glewlwyd has a session, its page shows the form early, and clears the password when a further request is answered.
  await page.waitForURL((url) => url.origin !== origin, { waitUntil: "networkidle" });
  await page.locator("#username").fill("alice");
  await page.locator("#password").fill(process.env.PASSWORD);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Continue" }).first().click();
  await page.getByText("alice@").first().waitFor();
  passed("signed out");

  await page.goto(`${origin}/sso/callback?code=a&state=b`);
  await page.getByRole("alert").getByText("took too long").waitFor();
  await inspect(page, "failure");
  passed("failure");
} catch (failure) {
  console.log(`FAILED ${String(failure).replaceAll("\n", " ")}`);
  if (pictures) await browser.contexts()[0].pages()[0].screenshot({ path: `${pictures}/sso-failed.png` });
} finally {
  await browser.close();
}
