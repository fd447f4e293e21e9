/** Returns a function that picks an element of a list. The same seed gives the same picks. */
export function picker(seed) {
  let state = seed >>> 0;
  return (list) => {
    state = (state + 0x9e3779b9) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
    return list[((mixed ^ (mixed >>> 15)) >>> 0) % list.length];
  };
}
