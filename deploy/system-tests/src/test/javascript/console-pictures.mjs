// Takes the screenshots of docs/how-to/web-console.md. Usage, while deploy/quickstart runs and has some users and spaces:
// PASSWORD=... node console-pictures.mjs https://127.0.0.1:8443/ ../../../../../docs/pictures
// Afterwards, reduce their size with "pngquant --force --ext .png 64 console-*.png".
import { launch } from "./chromium.mjs";
import { logIn, PHONE } from "./console-user.mjs";

const [address, directory] = process.argv.slice(2);
const WIDTH = 1120, MAX_HEIGHT = 720;
const setup = { browser: await launch(), address, problems: [] };

async function open(page, path) {
  await page.goto(`${address}#/${path}`);
  await page.reload();
  await page.waitForFunction(() => document.querySelector(".manage h1") && !document.querySelector("[aria-busy]"));
}

const { page } = await logIn(setup, "admin", { viewport: { width: WIDTH, height: MAX_HEIGHT } });

/** Takes the top of the page, down to the last card that fits or else the last row that fits. */
async function take(name) {
  const ends = (selector) => page.locator(selector).evaluateAll((all, limit) =>
    all.map((each) => each.getBoundingClientRect().bottom).filter((bottom) => bottom < limit), MAX_HEIGHT - 12);
  const cardEnd = (await ends(".card")).at(-1), rowEnd = (await ends("tr")).at(-1);
  const height = cardEnd > rowEnd ? cardEnd + 12 : rowEnd;
  await page.screenshot({ path: `${directory}/console-${name}.png`, clip: { x: 0, y: 0, width: WIDTH, height } });
}

for (const name of ["users", "spaces"]) {
  await open(page, name);
  await take(name);
}

for (const [name, path, options] of [["phone", "users", {}], ["phone-arabic-dark", "spaces", { locale: "ar", colorScheme: "dark" }]]) {
  const phone = (await logIn(setup, "admin", { viewport: PHONE, ...options })).page;
  await open(phone, path);
  await phone.screenshot({ path: `${directory}/console-${name}.png` });
}
await setup.browser.close();
