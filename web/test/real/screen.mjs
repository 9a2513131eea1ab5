// Reads a screen in text mode without knowing its font: equal letters look alike, and different ones differ.

/** Whether a line of the guest's screen has this text. Runs in the browser. */
export function isOnScreen(text) {
  const [columns, lines] = [80, 25];
  const canvas = document.querySelector("canvas");
  if (!canvas?.width) return false;
  const [width, height] = [Math.floor(canvas.width / columns), Math.floor(canvas.height / lines)];
  const context = canvas.getContext("2d");
  const look = (line, column) => context.getImageData(column * width, line * height, width, height).data.join();
  /** Maps each element to the index of its first occurrence: `that` is 0 1 2 0. */
  const pattern = (parts) => parts.map((part) => parts.indexOf(part)).join();
  const wanted = pattern([...text]);
  for (let line = 0; line < lines; line++) {
    const letters = Array.from({ length: columns }, (_, column) => look(line, column));
    for (let from = 0; from + text.length <= columns; from++) if (pattern(letters.slice(from, from + text.length)) === wanted) return true;
  }
  return false;
}
