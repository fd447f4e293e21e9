// Launches headless Chromium with a fake camera and microphone.
import { chromium } from "playwright-core";

/** The timeout of every wait, in milliseconds. It is long because test hosts can pause for seconds. */
export const LIMIT = 240_000;

export const launch = (...options) =>
  chromium.launch({
    executablePath: "/usr/bin/chromium",
    timeout: LIMIT,
    args: ["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--allow-loopback-in-peer-connection", "--ignore-certificate-errors",
      "--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream", ...options],
  });

/** Opens a page in a new browser context, which has its own cookies. */
export async function visitor(browser, how = {}) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, locale: "en", reducedMotion: "reduce", ...how });
  context.setDefaultTimeout(LIMIT);
  return context;
}
