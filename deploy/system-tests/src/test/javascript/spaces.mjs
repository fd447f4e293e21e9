// A user manages spaces in the browser, for SpacesPageIT. Usage: node spaces.mjs ORIGIN [PICTURES]. The user alice has the password in
// the environment variable PASSWORD, and a quota of two spaces. Every state is checked with axe-core at desktop and phone width.
import assert from "node:assert/strict";
import { launch, visitor } from "./chromium.mjs";
import { inspect as inspectPage } from "./inspect.mjs";

const [origin, pictures] = process.argv.slice(2);
const NAME = "<img src=x onerror=alert(1)> Planning for the quarter, with a name that needs more than one line";
const browser = await launch();
const passed = (step) => console.log(`OK ${step}`);

async function open(locale) {
  const page = await (await visitor(browser, { locale })).newPage();
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => console.log(`FAILED a script: ${error}`));
  page.on("console", (line) => line.text().includes("Content Security Policy") && console.log(`FAILED ${line.text()}`));
  await page.goto(`${origin}/spaces`);
  return page;
}

const inspect = (page, name) => inspectPage(page, `spaces-${name}`, pictures);

async function signIn(page, password) {
  await page.locator("#user").fill("alice");
  await page.locator("#password").fill(password);
  await page.keyboard.press("Enter");
}

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

/** Asks the server, as the join page does, which meeting a link leads to. */
function lookUp(page, link) {
  const { pathname, searchParams } = new URL(link);
  const body = new URLSearchParams({ call: pathname.split("/")[2], secret: searchParams.get("secret") }).toString();
  return page.evaluate((form) => fetch("/api/join/lookup", { method: "POST", body: new URLSearchParams(form) }).then((answer) => answer.json()), body);
}

try {
  const page = await open("en"), dialog = page.getByRole("dialog"), card = page.getByRole("article", { name: NAME });
  const submit = (name) => press(dialog, name).then(() => dialog.waitFor({ state: "detached" }));
  const link = async () => (await card.locator("code").textContent()).trim();

  await signIn(page, "wrong");
  await page.getByRole("alert").getByText("incorrect").waitFor();
  await page.waitForFunction(() => document.querySelector("header img")?.naturalWidth > 0);
  await inspect(page, "sign-in");
  await signIn(page, process.env.PASSWORD);
  await page.getByText("You have no spaces yet").waitFor();
  await inspect(page, "empty");
  await page.goto(`${origin}/devices`);
  await page.getByText("This browser").waitFor();
  await inspect(page, "devices");
  await page.getByRole("link", { name: "Your spaces" }).click();
  await page.getByText("You have no spaces yet").waitFor();
  passed("signed in");

  await press(page, "New space");
  await page.keyboard.type(NAME);
  await dialog.getByLabel("Passcode").fill("24\u000168");
  assert.equal(await dialog.getByLabel("Passcode").evaluate((input) => input.checkValidity()), false);
  await dialog.getByLabel("Passcode").fill("2468");
  await dialog.getByLabel("Colleagues skip").check();
  await inspect(page, "new");
  await submit("Create");
  const first = await link();
  assert.deepEqual(await lookUp(page, first), { success: true, name: NAME, waitingRoom: true });
  await card.getByText("For guests").waitFor();
  await press(card, "Invite");
  await dialog.getByRole("img", { name: "QR code" }).waitFor();
  for (const part of [first, "Passcode: 2468", "Call ID: "]) assert.ok((await dialog.innerText()).includes(part), part);
  await inspect(page, "invitation");
  await submit("Done");
  await card.getByRole("link", { name: "Join" }).click();
  await page.getByText("Signed in as alice@").waitFor();
  assert.ok(await page.locator("#password").isHidden());
  await page.goto(`${origin}/spaces`);
  await card.waitFor();
  passed("created");

  const arabic = await open("ar");
  await signIn(arabic, process.env.PASSWORD);
  await arabic.getByRole("article").waitFor();
  await page.bringToFront();
  await press(page, "New space");
  await dialog.getByLabel("Name").fill("Third");
  await arabic.locator("#add").click();
  await arabic.locator("#name").fill("اجتماع الفريق");
  await arabic.locator("#guests").uncheck();
  await arabic.keyboard.press("Enter");
  await arabic.getByRole("article").nth(1).waitFor();
  await inspect(arabic, "arabic");
  await press(dialog, "Create");
  await dialog.getByText("You cannot have more spaces").waitFor();
  assert.equal(await dialog.getByLabel("Name").inputValue(), "Third");
  await submit("Cancel");
  await page.getByText("2 of 2").waitFor();
  assert.ok(await page.getByRole("button", { name: "New space" }).isDisabled());
  await inspect(page, "list");
  passed("limited");

  await press(card, "Settings");
  await dialog.getByLabel("Waiting room", { exact: true }).uncheck();
  await submit("Save");
  assert.equal(await page.evaluate(() => document.activeElement.textContent), "Settings");
  assert.equal((await lookUp(page, first)).waitingRoom, false);
  await press(card, "Replace the link");
  await submit("Replace the link");
  const second = await link();
  assert.deepEqual([(await lookUp(page, first)).success, (await lookUp(page, second)).success], [false, true]);
  passed("changed");

  await press(card, "Delete");
  await inspect(page, "delete");
  await submit("Delete");
  assert.equal((await lookUp(page, second)).success, false);
  passed("deleted");

  const stored = await arabic.evaluate(() => localStorage.getItem("trestle.account"));
  const revoked = arabic.waitForEvent("websocket").then((socket) => socket.waitForEvent("close"));
  await arabic.locator("#sign-out").click();
  await revoked;
  await arabic.evaluate((account) => localStorage.setItem("trestle.account", account), stored);
  await arabic.reload();
  await arabic.locator("main > [role=alert]").waitFor(); // The server refuses a copy of the token too.

  console.log("DELETE THE ACCOUNT");
  await page.getByText("Your session has ended").waitFor();
  passed("signed out");
} catch (failure) {
  console.log(`FAILED ${String(failure.stack).replaceAll("\n", " ")}`);
} finally {
  await browser.close();
}
