// Takes the screenshots in docs/pictures that show users joining a call; the machine needs fonts for Chinese. Usage, while
// deploy/quickstart runs:
// node pictures.mjs https://127.0.0.1:8443/join 1000 ../../../../docs/pictures
import { launch, visitor } from "./chromium.mjs";

const [address, call, directory] = process.argv.slice(2);
const DESKTOP = { width: 1280, height: 800 }, TELEPHONE = { width: 390, height: 780 };
const PEOPLE = [["Amina Sorel", "#35566b", "#c98f6b", "#23323d"], ["陳怡安", "#4d5b46", "#e0b48e", "#1c1f22"],
  ["ليلى منصور", "#3f4f74", "#d3a07c", "#52323c"]];

const browser = await launch();

/** Opens the page of a participant whose camera shows a drawing. */
async function person(number, how) {
  const context = await visitor(browser, how);
  await context.addInitScript(([, wall, skin, hair]) => {
    const ask = MediaDevices.prototype.getUserMedia;
    MediaDevices.prototype.getUserMedia = async function (what) {
      const stream = await ask.call(this, what);
      if (!what.video) return stream;
      const canvas = Object.assign(document.createElement("canvas"), { width: 960, height: 600 });
      const pen = canvas.getContext("2d");
      const fill = (color, draw) => { pen.fillStyle = color; pen.beginPath(); draw(); pen.fill(); };
      let turn = 0;
      setInterval(() => {
        const x = 480 + Math.sin(turn++ / 9) * 6;
        fill(wall, () => pen.rect(0, 0, 960, 600));
        fill("#ffffff14", () => pen.rect(60, 60, 210, 330));
        fill(hair, () => pen.roundRect(x - 128, 130, 256, 290, 120));
        fill("#dfe6ea", () => pen.ellipse(x, 620, 250, 190, 0, 0, 7));
        fill(skin, () => { pen.rect(x - 40, 350, 80, 110); pen.ellipse(x, 290, 92, 114, 0, 0, 7); });
        fill(hair, () => pen.ellipse(x, 205, 100, 52, 0, 3.14, 6.29));
      }, 200);
      const [own] = stream.getVideoTracks();
      stream.removeTrack(own);
      own.stop();
      stream.addTrack(canvas.captureStream(5).getVideoTracks()[0]);
      return stream;
    };
  }, PEOPLE[number]);
  const page = await context.newPage();
  await page.goto(`${address}/${call}`);
  await page.locator("#name").fill(PEOPLE[number][0]);
  return page;
}

const take = async (page, name) => {
  await page.waitForTimeout(2500); // until the page is redrawn
  await page.screenshot({ path: `${directory}/${name}.png` });
};

const enter = async (page) => {
  await page.locator("button.main").click();
  await page.locator(".call .controls").waitFor();
};

const shown = (page, count) => page.waitForFunction((wanted) => document.querySelectorAll(".tile:not(.own):not(.blind) video").length === wanted, count);

const amina = await person(0, { viewport: DESKTOP });
await take(amina, "join-desktop-light");
const others = [];
for (const [number, name, how] of [[1, "join-telephone-chinese", { locale: "zh-TW" }], [2, "join-telephone-arabic-dark", { locale: "ar", colorScheme: "dark" }]]) {
  const page = await person(number, { viewport: TELEPHONE, ...how });
  await take(page, name);
  others.push(page);
}
await enter(amina);
await take(amina, "call-alone");
await enter(others[0]);
await shown(amina, 1);
await take(amina, "call-desktop");
await take(others[0], "call-telephone");
await enter(others[1]);
await shown(others[1], 2);
await take(others[1], "call-telephone-arabic");
await browser.close();
