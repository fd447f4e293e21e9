/** Replaces the camera and the screen with drawings, for the screenshots of the manual. It runs in the page, before the page's own scripts. */
export function drawPerson(number) {
  const [wall, skin, hair] = [["#35566b", "#c98f6b", "#23323d"], ["#4d5b46", "#8a5a3c", "#1c1f22"], ["#3f4f74", "#e0b48e", "#52323c"]][number];
  const drawings = {
    getUserMedia(pen, fill, turn) {
      const x = 480 + Math.sin(turn / 3) * 14;
      fill(wall, () => pen.rect(0, 0, 960, 600));
      fill("#ffffff14", () => pen.rect(60, 60, 210, 330));
      fill(hair, () => pen.roundRect(x - 128, 130, 256, 290, 120));
      fill("#dfe6ea", () => pen.ellipse(x, 620, 250, 190, 0, 0, 7));
      fill(skin, () => { pen.rect(x - 40, 350, 80, 110); pen.ellipse(x, 290, 92, 114, 0, 0, 7); });
      fill(hair, () => pen.ellipse(x, 205, 100, 52, 0, 3.14, 6.29));
    },
    getDisplayMedia(pen, fill, turn) {
      fill("#f4f6f8", () => pen.rect(0, 0, 960, 600));
      fill("#12222f", () => Object.assign(pen, { font: "48px sans-serif" }).fillText("Release plan", 80, 110));
      [120, 190, 260, 300 + (turn % 8) * 6].forEach((height, index) => fill("#1b3f5f", () => pen.rect(100 + index * 200, 540 - height, 140, height)));
    },
  };
  for (const [method, draw] of Object.entries(drawings)) {
    const ask = MediaDevices.prototype[method];
    MediaDevices.prototype[method] = async function (wanted) {
      const stream = await ask.call(this, wanted), [real] = stream.getVideoTracks();
      if (!real) return stream;
      const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 400 }), pen = canvas.getContext("2d");
      const fill = (color, outline) => { pen.fillStyle = color; pen.beginPath(); outline(); pen.fill(); };
      let turn = 0;
      pen.scale(2 / 3, 2 / 3);
      setInterval(() => draw(pen, fill, turn++), 400);
      real.stop();
      return new MediaStream([...stream.getAudioTracks(), ...canvas.captureStream().getVideoTracks()]);
    };
  }
}
