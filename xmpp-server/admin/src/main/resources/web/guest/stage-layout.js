// Computes the sizes of the tiles on the stage, and decides who is the active speaker. Nothing here touches the page.

/** Tiles are cropped to a shape between these ratios of width to height. */
const MIN_ASPECT = 3 / 4, MAX_ASPECT = 16 / 9, BEST_ASPECT = 4 / 3;
/** The range of widths for the thumbnails below a featured tile, and the share of the stage that they may take. */
const MIN_THUMBNAIL_PIXELS = 80, MAX_THUMBNAIL_PIXELS = 200, MAX_THUMBNAIL_SHARE = 0.4;
/** Lower thumbnails would show nothing. The stage then has only as many as fit at a legible height. */
const MIN_THUMBNAIL_HEIGHT_PIXELS = 20, LEGIBLE_HEIGHT_PIXELS = 44;
/** A participant becomes the active speaker after being the loudest for this long, so that a cough changes nothing. */
const TAKE_OVER_MILLIS = 1_000;

/**
 * @typedef {{width: number, height: number}} Size
 */

/**
 * Returns the largest tile size with which all tiles fit on the stage.
 * @param {Size} stage
 * @param {number} count
 * @param {number} gap
 * @returns {Size}
 */
export function gridTile(stage, count, gap) {
  let best = {width: 0, height: 0}, bestScore = -Infinity;
  for (let columns = 1; columns <= count; columns++) {
    const width = divide(stage.width, columns, gap), height = divide(stage.height, Math.ceil(count / columns), gap);
    const score = Math.min(width, height * BEST_ASPECT);
    if (score > bestScore) [best, bestScore] = [{width, height}, score];
  }
  if (count === 1) return best;
  return {width: Math.min(best.width, Math.floor(best.height * MAX_ASPECT)), height: Math.min(best.height, Math.floor(best.width / MIN_ASPECT))};
}

/**
 * Returns the size and the number of the thumbnails, and the size that remains for the featured tile. On a wide stage, a few thumbnails
 * stand in a column beside that tile; otherwise they fill rows below it.
 * @param {Size} stage
 * @param {number} count the number of thumbnails
 * @param {number} gap
 * @returns {Size & {count: number, beside: boolean, featured: Size}}
 */
export function speakerTiles(stage, count, gap) {
  const columnWidth = Math.min(MAX_THUMBNAIL_PIXELS, Math.floor(stage.width / 5));
  const columnHeight = Math.min(Math.floor(columnWidth / BEST_ASPECT), divide(stage.height, count, gap));
  if (stage.width > stage.height * BEST_ASPECT && columnHeight >= MIN_THUMBNAIL_PIXELS) {
    return {width: columnWidth, height: columnHeight, count, beside: true, featured: {width: stage.width - columnWidth - gap, height: stage.height}};
  }
  const columns = Math.max(1, Math.floor((stage.width + gap) / (MIN_THUMBNAIL_PIXELS + gap))), rows = Math.ceil(count / columns);
  const width = Math.min(MAX_THUMBNAIL_PIXELS, divide(stage.width, Math.ceil(count / rows), gap));
  const height = Math.min(Math.floor(width / BEST_ASPECT), divide(stage.height * MAX_THUMBNAIL_SHARE, rows, gap));
  const legibleRows = Math.max(1, Math.floor((stage.height * MAX_THUMBNAIL_SHARE + gap) / (LEGIBLE_HEIGHT_PIXELS + gap)));
  if (height < MIN_THUMBNAIL_HEIGHT_PIXELS && rows > legibleRows) return speakerTiles(stage, legibleRows * columns, gap);
  const usedRows = Math.ceil(count / Math.max(1, Math.floor((stage.width + gap) / (width + gap))));
  return {width, height, count, beside: false, featured: {width: stage.width, height: stage.height - usedRows * (height + gap)}};
}

/**
 * @param {number} length
 * @param {number} parts
 * @param {number} gap
 */
const divide = (length, parts, gap) => Math.max(0, Math.floor((length - gap * (parts - 1)) / parts));

/** Follows the audio levels. The active speaker stays the same during a silence. */
export class SpeakerTracker {
  /** @type {string | null} */
  speaker = null;
  /** For how long each participant has recently been the loudest. It decays, which bridges the pauses between words. @type {Map<string, number>} */
  #loudestMillis = new Map();

  /**
   * Returns whether the active speaker has changed.
   * @param {string | null} loudest null if nobody is speaking
   * @param {number} millis the time since the previous sample
   */
  sample(loudest, millis) {
    for (const [participant, lead] of this.#loudestMillis) {
      if (participant === loudest) continue;
      if (lead <= millis / 4) this.#loudestMillis.delete(participant);
      else this.#loudestMillis.set(participant, lead - millis / 4);
    }
    if (loudest === null || loudest === this.speaker) return false;
    const lead = (this.#loudestMillis.get(loudest) ?? 0) + millis;
    this.#loudestMillis.set(loudest, lead);
    if (lead < TAKE_OVER_MILLIS) return false;
    this.speaker = loudest;
    this.#loudestMillis.clear();
    return true;
  }
}
