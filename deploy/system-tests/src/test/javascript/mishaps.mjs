// Failed reloads, stray keys and refused requests, for MishapsIT. Usage: node mishaps.mjs ADDRESS [PICTURES], with PASSWORD in the environment.
import assert from "node:assert/strict";
import { launch } from "./chromium.mjs";
import { DESKTOP, logIn, newPage } from "./console-user.mjs";
import { inspect } from "./inspect.mjs";
import { request, runSteps } from "./steps.mjs";

const [address, pictures] = process.argv.slice(2);
const { PASSWORD } = process.env;
const setup = { browser: await launch(), address, pictures, problems: [] };

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const reads = (page, words) => page.getByText(words).filter({ visible: true }).first().waitFor();
const inCall = (page) => page.locator(".controls .leave").waitFor();

async function submit(page, fields) {
  for (const [id, value] of Object.entries(fields)) await page.locator(`#${id}`).fill(value);
  await page.keyboard.press("Enter");
}

async function visit(path, fields, options) {
  const page = await newPage(setup, options);
  await page.goto(address + path);
  await submit(page, fields);
  return page;
}

async function signIn(path) {
  const page = await visit(path, { user: "dana", password: PASSWORD });
  await page.locator("#sign-out").waitFor();
  return page;
}

async function failedReload() {
  const page = await visit("join", { id: "5000", passcode: "2468", name: "Ben" });
  await inCall(page);
  const other = await visit("join", { id: "5000", passcode: "2468", name: "Cyd" }, { locale: "ar" });
  await inCall(other);
  await inspect(other, "call-arabic", pictures);
  assert.ok(await other.locator(".controls .switch").evaluateAll((all) => all.every((each) => parseFloat(getComputedStyle(each).fontSize) >= 12)));
  await request("LOCK THE CALL");
  page.on("dialog", (warning) => warning.accept());
  await page.route("**/join", (route) => route.abort("internetdisconnected"));
  await assert.rejects(page.reload());
  await page.waitForURL((url) => url.protocol === "chrome-error:");
  await page.unroute("**/join");
  await page.reload();
  await inCall(page);

  await request("UNLOCK THE CALL");
  await press(page, "Leave");
  await press(page, "Join again");
  await inCall(page);

  // A link that is followed later leads to the form, and not into the call with the camera on.
  await page.goto(`${address}invite`);
  await page.goto(`${address}join`);
  await page.locator("#id").waitFor();
}

async function endedSignIn() {
  const page = await signIn("spaces");
  await page.goto(`${address}join`);
  await reads(page, "Signed in as dana");
  await request("REVOKE DANA");
  await page.evaluate(() => dispatchEvent(new Event("focus")));
  await page.locator("#password").waitFor();
  assert.doesNotMatch(await page.locator("body").innerText(), /Signed in as/);
}

async function anotherUser() {
  const page = await signIn("spaces");
  await page.goto(`${address}join`);
  await submit(page, { id: "5000", passcode: "2468", name: "Bob", user: "bob", password: PASSWORD });
  await inCall(page);
  await request("EXPECT NO DEVICE OF DANA");
}

async function groupSpace() {
  const page = await signIn("spaces");
  await page.getByRole("article", { name: "Pipeline" }).getByText("belongs to a group").waitFor();
  assert.equal(await page.getByRole("button", { name: "Delete" }).count(), 0);
  await inspect(page, "spaces-of-a-group", pictures);
  const devices = await signIn("devices");
  await reads(devices, "Chrome (Linux)");
  await inspect(devices, "devices-named", pictures);
}

async function keyboardInACall() {
  const host = await signIn("spaces"), hasFocus = (selector) => host.locator(`${selector}:focus`).waitFor();
  await host.getByRole("link", { name: "Join", exact: true }).click();
  await submit(host, { name: "Dana" });
  await inCall(host);
  await visit("join", { id: "6000", passcode: "1357", name: "Eve" });
  await host.keyboard.press("p");
  await hasFocus(".people");
  await host.locator(".people").getByRole("button", { name: "Admit Eve" }).press("Enter");
  await hasFocus(".people");
  await host.evaluate(() => document.activeElement.dispatchEvent(new KeyboardEvent("keydown", { key: "؟", code: "Slash", shiftKey: true, bubbles: true })));
  await host.getByRole("dialog").waitFor();
}

async function escapeDuringARotation() {
  const { page, dialog, open, button, finish, picture } = await logIn(setup, "admin"), { promise: hasPressed, resolve } = Promise.withResolvers();
  const pressEscape = async () => { for (let i = 0; i < 3; i++) await page.keyboard.press("Escape"); };
  await open("Call bridges");
  await page.route("**/rotate-secret", (route) => hasPressed.then(() => route.continue()));
  await button("Rotate secret: cb1").click();
  await press(dialog, "Rotate secret");
  await pressEscape();
  await page.goBack();
  await page.locator("#word").waitFor();
  resolve();
  await dialog.locator("code").waitFor();
  await pressEscape();
  assert.match(await dialog.locator("code").innerText(), /\S{16}/);
  await finish("Close");

  await open("Call bridges");
  await button("Rotate secret: host").click();
  await press(dialog, "Rotate secret");
  await finish("Close");
  await button("Retire old secret: host").click();
  await dialog.getByRole("listitem").filter({ hasText: ", at " }).waitFor();
  await page.waitForResponse("**/xmpp/callbridge/status?name=host");
  await press(dialog, "Retire old secret");
  await dialog.getByText("To continue nevertheless, select “Retire it even if").waitFor();
  assert.doesNotMatch(await dialog.innerText(), /--force/);
  await picture("rotation-refused");
}

async function refusals() {
  const { page, dialog, open, button, finish, picture } = await logIn(setup, "admin");
  await open("Nodes");
  await page.locator("#drain").click();
  await dialog.getByRole("button", { name: "Drain" }).click();
  await dialog.getByText("To continue nevertheless").waitFor();
  assert.doesNotMatch(await dialog.innerText(), /--force/);
  await picture("drain-refused");
  await finish("Cancel");
  await open("Incidents");
  await button("Send a test alarm").click();
  await dialog.getByText("The test could not be run").waitFor();
  await picture("test-alarm-refused");
}

async function eventsAndLinks() {
  const { page, dialog, open, button, finish, row, picture } = await logIn(setup, "admin");
  await open("Users");
  await button("Reset link: bob@trestle.test").click();
  await press(dialog, "Create the link");
  const link = (await dialog.locator("code").innerText()).trim();
  await finish("Close");
  await picture("users");
  await page.getByRole("link", { name: "Show: dana@trestle.test" }).click();
  await row("logged in").first().waitFor();
  await picture("user-events");

  const reset = await visit(link.slice(link.indexOf("invite#")), { password: PASSWORD, again: PASSWORD });
  await reads(reset, "Your password was changed");
  await inspect(reset, "reset-done", pictures);
  await reset.setViewportSize(DESKTOP);
  await reset.getByRole("link", { name: "Your spaces" }).click();
  await reset.waitForURL("**/spaces");
}

await runSteps(setup, [failedReload, endedSignIn, anotherUser, groupSpace, keyboardInACall, escapeDuringARotation, refusals, eventsAndLinks]);
