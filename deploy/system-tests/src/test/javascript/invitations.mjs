// An operator and an invitee use links in the browser, for InvitationsIT. Usage: node invitations.mjs ORIGIN [PICTURES], with the
// environment variables LINK (an invitation of alice) and PASSWORD (of the operator admin, and for all new passwords).
import assert from "node:assert/strict";
import { launch, visitor } from "./chromium.mjs";
import { logIn } from "./console-user.mjs";
import { inspect } from "./inspect.mjs";

const [address, pictures] = process.argv.slice(2);
const { LINK, PASSWORD } = process.env;
const browser = await launch();
const problems = [];
const page = await (await visitor(browser)).newPage();
page.setDefaultTimeout(60_000);
page.on("pageerror", (error) => problems.push(String(error)));
const look = (name) => inspect(page, `invite-${name}`, pictures);
const heading = (name) => page.getByRole("heading", { level: 1, name }).waitFor();

async function submit(password, again = password) {
  await page.locator("#password").fill(password);
  await page.locator("#again").fill(again);
  await page.keyboard.press("Enter");
}

await page.goto(`${LINK}.`);
await heading("You are invited to trestle.test");
assert.equal(await page.locator("#open").getAttribute("href"), `xmpp:alice@trestle.test?register;preauth=${new URL(LINK).hash.slice(1)}`);
await page.getByRole("img", { name: "QR code" }).waitFor();
await submit(PASSWORD, "a typing error");
await page.getByText("The two passwords differ").waitFor();
await look("form");
await submit(PASSWORD);
await heading("Your account is ready");
if (pictures) await look("done");
await page.reload();
await heading("This link cannot be opened");
console.log("OK accepted once");

const { page: consolePage, dialog, button, row, open, finish, picture } = await logIn({ browser, address, problems, pictures }, "admin");
await open("Users");
await consolePage.getByRole("link", { name: "Invitations" }).click();
await button("Invite a user").click();
await dialog.getByLabel("Groups").fill("Family");
await dialog.getByLabel("Note").fill("<img src=x onerror=alert(1)>");
await button("Create the link").click();
await page.goto((await dialog.locator("code").innerText()).trim());
await picture("invite-created");
await finish("Close");
// The links of the other tests can fill the first page.
await consolePage.getByRole("searchbox").fill("onerror");
await row("<img src=x").getByText("Family").waitFor();
await picture("invite-list");
await page.getByLabel("User name").fill("Alice");
await submit(PASSWORD);
await page.getByText("This name is taken").waitFor();
await page.getByLabel("User name").fill("Carol@trestle.test");
await submit(PASSWORD);
await heading("Your account is ready");
console.log("OK invited in the console");

await open("Users");
await picture("invite-users");
await consolePage.getByRole("link", { name: "Groups" }).click();
await button("Details: Family").click();
await button("Remove: carol@trestle.test").click();
await button("Remove").click();
await row("carol@trestle.test").waitFor({ state: "detached" });
await button("Add members").click();
await dialog.getByRole("textbox").fill("carol");
await button("Add").click();
await row("carol@trestle.test").waitFor();
await button("Add a room").click();
await dialog.getByRole("textbox").fill("family@conference.trestle.test");
await button("Add").click();
await row("family@conference.trestle.test").waitFor();
await picture("group-details");
await finish("Close");
await picture("groups");
console.log("OK managed a group");

await open("Users");
await button("Reset link: carol@trestle.test").click();
await button("Create the link").click();
await page.goto((await dialog.locator("code").innerText()).trim());
await heading("Choose a new password");
if (pictures) await look("reset");
await submit(`new ${PASSWORD}`);
await heading("Your password was changed");
console.log("OK reset");

problems.forEach((problem) => console.log(`FAILED ${problem}`));
await browser.close();
