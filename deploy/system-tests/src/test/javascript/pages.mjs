// Uses the dashboard as an administrator, and prints one line for each step that passed. Usage: node pages.mjs ADDRESS LEADER
// [DIRECTORY], with the password in the environment variable PASSWORD; screenshots are saved in DIRECTORY. If LEADER is "-", the
// script checks a standalone node and its relay. Otherwise it prints "KILL" to have the leader killed, and checks the result.
import { launch, visitor } from "./chromium.mjs";

const [address, leader, pictures] = process.argv.slice(2);
const SIZES = { desktop: { width: 1280, height: 800 }, telephone: { width: 390, height: 780 } };

const browser = await launch();
const context = await visitor(browser, { viewport: SIZES.desktop });
const page = await context.newPage();
const mistakes = [];
page.on("pageerror", (error) => mistakes.push(String(error)));
page.on("dialog", (dialog) => mistakes.push(`an injected script ran: ${dialog.message()}`));
page.on("console", (line) => line.text().includes("Content Security Policy") && mistakes.push(line.text()));

const done = (what) => console.log(`OK ${what}`);
const title = (words) => page.getByRole("heading", { level: 1, name: words }).waitFor();

/** Takes screenshots at desktop and phone width, in the light and the dark theme. */
async function picture(name) {
  if (!pictures) return;
  for (const [size, viewport] of Object.entries(SIZES)) {
    for (const colorScheme of ["light", "dark"]) {
      await page.setViewportSize(viewport);
      await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
      await page.waitForTimeout(1500); // until the page is redrawn
      await page.screenshot({ path: `${pictures}/${name}-${size}-${colorScheme}.png` });
    }
  }
  await page.setViewportSize(SIZES.desktop);
}

/** Logs in with the keyboard only. */
async function logIn() {
  await page.goto(address);
  await page.getByLabel("Name").waitFor();
  await page.keyboard.type("admin");
  await page.keyboard.press("Tab");
  await page.keyboard.type("wrong");
  await page.keyboard.press("Enter");
  await page.getByText("The name or password is incorrect.").waitFor();
  await picture("login");
  await page.keyboard.type(process.env.PASSWORD);
  await page.keyboard.press("Enter");
  await title(/Cluster is healthy|This node runs standalone|Problems to fix/);
  done("log-in");
}

async function visit() {
  const loaded = await page.evaluate(() => {
    const all = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
    return all.filter((entry) => !entry.name.includes("/api/")).reduce((sum, entry) => sum + entry.encodedBodySize, 0);
  });
  if (loaded === 0 || loaded > 200_000) throw new Error(`the first view loads ${loaded} bytes`);
  const view = await page.evaluate(() => performance.getEntriesByName("first-contentful-paint")[0]?.startTime ?? 0);
  console.log(`measured: first view ${loaded} bytes, painted after ${Math.round(view)} ms`);

  await page.locator(".log li").first().waitFor();
  // The node has users but no call bridge.
  await page.locator(".steps .done").filter({ hasText: "Add users" }).waitFor();
  await page.locator(".steps .next").getByRole("link", { name: "Add a call bridge" }).waitFor();
  await picture("dashboard");
  // A member that fails at each start counts as up for a moment, but its alarm must stay visible.
  const restarting = { type: "xmppClusterPeerMissing", about: "node3", failureReason: "error",
    words: "the node node3 (10.0.0.3:5290) is running, but does not serve yet: its disk was full", cure: "if this lasts, free some disk space on 10.0.0.3" };
  await page.route("**/xmpp/alarms", (route) => route.fulfill({ json: { alarms: [restarting] } }));
  await page.reload();
  await page.getByText(restarting.words).waitFor();
  await picture("dashboard-restarting");
  await page.unroute("**/xmpp/alarms");
  // What the real doctor finds depends on this machine's resolvers, so each of its results is supplied here.
  const blocked = { layer: "network", stops: ["media"], words: "UDP port 3478 does not answer", cure: "allow it in the firewall", result: "failed" };
  const untested = { question: "media", result: "notVerified", because: { ...blocked, stops: [], result: "notVerified" } };
  for (const [json, headline, detail] of [
    [{ result: "failed", findings: [blocked], answers: [] }, "Problems to fix", blocked.words],
    [{ result: "notVerified", findings: [], answers: [untested] }, "This node runs standalone", "The doctor has not verified: relaying media"]]) {
    await page.route("**/xmpp/doctor", (route) => route.fulfill({ json }));
    await page.reload();
    await title(headline);
    await page.getByText(detail).waitFor();
    await picture(`dashboard-${json.result}`);
    await page.unroute("**/xmpp/doctor");
  }
  // Neither an alarm nor another outage displaces a finding, and a finding that repeats an alarm is listed once.
  const misnamed = { layer: "certificate", stops: [], words: "the certificate of node2 is for another name", cure: "install another one", result: "failed" };
  const findings = [blocked, { ...blocked, words: "UDP port 3479 does not answer" }, misnamed,
    { ...misnamed, layer: "cluster", words: `${restarting.words} (for 3 s)`, cure: restarting.cure }];
  await page.route("**/xmpp/alarms", (route) => route.fulfill({ json: { alarms: [restarting] } }));
  await page.route("**/xmpp/doctor", (route) => route.fulfill({ json: { result: "failed", findings, answers: [] } }));
  await page.reload();
  await page.getByText(misnamed.words).waitFor();
  await title("Problems to fix: 4");
  await page.locator(".busy").getByText("users online").waitFor();
  await page.goto(`${address}#/certificates`);
  await page.locator(".card.certificate").first().waitFor();
  await page.getByText(misnamed.words).waitFor();
  if (await page.locator(".card.certificate .well").count()) throw new Error("a certificate is green although the doctor objects");
  await page.unroute("**/xmpp/alarms");
  await page.unroute("**/xmpp/doctor");
  done("dashboard");

  await page.getByRole("link", { name: "Doctor" }).click();
  // Whether users find this node depends on the resolvers of the machine; nobody has used its relay.
  await page.locator(".questions li").filter({ hasText: "Can users log in?" }).waitFor();
  await page.locator(".questions li").filter({ hasText: "Is media from outside relayed? not in use" }).waitFor();
  for (const question of await page.locator(".questions li").all()) {
    const [own, answer] = await Promise.all([question.boundingBox(), question.locator("> :last-child").boundingBox()]);
    if (answer.x - own.x > own.width / 2) throw new Error("an answer is nearer to the next question than to its own");
  }
  await page.getByText("no backups are scheduled").waitFor();
  await picture("doctor");
  const before = page.waitForResponse((answer) => answer.url().endsWith("/xmpp/doctor"));
  await page.getByRole("button", { name: "Check again" }).click();
  await before;
  await page.locator(".questions li").nth(2).waitFor();
  done("doctor");

  // The dashboard's log contains the resource, which the user chose.
  await page.getByRole("link", { name: "Cluster", exact: true }).click();
  await page.getByText('/<img src=x onerror=alert(1)>" logged in').first().waitFor();
  if (await page.locator("img").count()) throw new Error("text in the log has become markup");
  done("text stays text");

  await page.goto(`${address}relay-check?seconds=120`);
  await title("Calls will work here");
  await page.getByRole("button", { name: "Check again" }).waitFor();
  const ways = await page.locator(".tracks li:not(.range)").allInnerTexts();
  if (ways.length < 3 || !ways.every((way) => way.includes("open"))) throw new Error(`not all transports are open: ${ways.join("; ")}`);
  await page.locator(".range").filter({ hasText: "not verified" }).waitFor();
  await page.getByText("This browser is inside the firewall").waitFor();
  await picture("relay-check");
  done("relay check");
}

async function watch() {
  await page.locator(".drawing .plate").nth(2).waitFor();
  await page.getByRole("heading", { name: "No call bridge is connected" }).waitFor();
  await page.locator(".wrongs code").filter({ hasText: "trestle probe callbridge cb1" }).waitFor();
  await picture("cluster");
  console.log("KILL");
  await title(`Unreachable: ${leader}. Service continues`);
  await page.getByText(`${leader} was killed or crashed.`).first().waitFor();
  await page.locator(".wrongs code").filter({ hasText: new RegExp(`bin/trestle run --config \\S+${leader}.conf`) }).waitFor();
  if (await page.getByRole("link", { name: /If its disk is lost/ }).count()) throw new Error("removal is offered for a node that has just stopped");
  await picture("leader-lost");
  done("another leader");

  // A destructive command needs confirmation: its button is disabled until the name is typed.
  await page.goto(`${address}#/do/xmpp/cluster/remove?node=${leader}`);
  await page.getByRole("button", { name: "Run", exact: true }).click();
  const go = page.getByRole("button", { name: "Run xmpp cluster remove" });
  await go.waitFor();
  if (await go.isEnabled()) throw new Error("a node is removed without its name");
  await page.getByLabel(`Type ${leader} to confirm`).fill(leader);
  if (!(await go.isEnabled())) throw new Error("the correct name does not enable the button");
  await picture("remove");
  await go.click();
  await page.getByText("is no longer a member").waitFor();
  done("removed");
}

try {
  await logIn();
  await (leader === "-" ? visit() : watch());
  if (mistakes.length) throw new Error(mistakes.join("; "));
} catch (failed) {
  console.log(`FAILED ${failed}; ${mistakes.join("; ")}; the page says: ${await page.locator("body").innerText().catch(() => "nothing")}`);
  process.exitCode = 1;
} finally {
  await browser.close();
}
