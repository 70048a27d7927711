// Drawing on a canvas in the units of the page.

const FAMILY = 'system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", sans-serif';

/**
 * @typedef {object} Style of a text
 * @property {string} color
 * @property {number} [size]
 * @property {number} [weight]
 * @property {"left" | "center" | "right"} [align]
 * @property {string} [halo] the colour behind the letters
 * @property {number} [angle] in radians
 */

/** Draws on a canvas. Coordinates are pixels of the page, divided by the magnification that the reader has chosen. */
export class Pen {
  /** @param {HTMLCanvasElement} canvas */
  constructor(canvas) {
    this.canvas = canvas;
    this.context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    this.width = 0;
    this.height = 0;
    /** @type {Map<string, number>} */
    this.widths = new Map();
  }

  /**
   * Clears the canvas and fits it to its element.
   * @param {number} zoom the magnification
   * @param {HTMLCanvasElement} [element] the element, if the canvas is not on the page
   */
  begin(zoom, element = this.canvas) {
    const { canvas, context } = this;
    const { clientWidth, clientHeight } = element;
    const ratio = devicePixelRatio || 1;
    const width = Math.round(clientWidth * ratio);
    const height = Math.round(clientHeight * ratio);
    if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
    context.setTransform(ratio * zoom, 0, 0, ratio * zoom, 0, 0);
    this.width = clientWidth / zoom;
    this.height = clientHeight / zoom;
    context.clearRect(0, 0, this.width, this.height);
    context.textBaseline = "middle";
    context.lineJoin = "round";
  }

  /**
   * @param {number} size
   * @param {number} weight
   */
  static font(size, weight) {
    return `${weight} ${size}px ${FAMILY}`;
  }

  /**
   * @param {string} text
   * @param {number} [size]
   * @param {number} [weight]
   */
  measure(text, size = 13.5, weight = 400) {
    const key = `${size} ${weight} ${text}`;
    let width = this.widths.get(key);
    if (width === undefined) {
      if (this.widths.size > 5000) this.widths.clear();
      this.context.font = Pen.font(size, weight);
      this.widths.set(key, (width = this.context.measureText(text).width));
    }
    return width;
  }

  /**
   * Returns the first text that fits into a width, or an empty one.
   * @param {string[]} texts from long to short
   * @param {number} width
   * @param {number} [size]
   * @param {number} [weight]
   */
  fitting(texts, width, size, weight) {
    return texts.find((text) => this.measure(text, size, weight) <= width) ?? "";
  }

  /**
   * Returns the text, shortened to a width with an ellipsis.
   * @param {string} text
   * @param {number} width
   * @param {number} [size]
   * @param {number} [weight]
   */
  shortened(text, width, size, weight) {
    if (this.measure(text, size, weight) <= width) return text;
    let length = Math.floor((text.length * width) / this.measure(text, size, weight));
    while (length > 2 && this.measure(`${text.slice(0, length)}…`, size, weight) > width) length--;
    return length > 2 ? `${text.slice(0, length).trimEnd()}…` : "";
  }

  /**
   * Writes a text. `y` is the middle of its line.
   * @param {string} text
   * @param {number} x
   * @param {number} y
   * @param {Style} style
   */
  text(text, x, y, { color, size = 13.5, weight = 400, align = "left", halo, angle = 0 }) {
    const { context } = this;
    context.font = Pen.font(size, weight);
    context.textAlign = align;
    if (angle) {
      context.save();
      context.translate(x, y);
      context.rotate(angle);
    }
    const [left, top] = angle ? [0, 0] : [x, y];
    if (halo) {
      context.strokeStyle = halo;
      context.lineWidth = 4.5;
      context.strokeText(text, left, top);
    }
    context.fillStyle = color;
    context.fillText(text, left, top);
    if (angle) context.restore();
  }

  /**
   * Draws a line through points, given as `x, y, x, y, ...`.
   * @param {number[]} points
   * @param {string} color
   * @param {number} [width]
   * @param {number[]} [dash]
   */
  line(points, color, width = 1, dash = []) {
    const { context } = this;
    context.beginPath();
    context.moveTo(points[0], points[1]);
    for (let at = 2; at < points.length; at += 2) context.lineTo(points[at], points[at + 1]);
    context.strokeStyle = color;
    context.lineWidth = width;
    context.setLineDash(dash);
    context.stroke();
    context.setLineDash([]);
  }

  /**
   * @param {number} x
   * @param {number} y
   * @param {number} width
   * @param {number} height
   * @param {string} color
   * @param {number} [radius]
   */
  box(x, y, width, height, color, radius = 0) {
    const { context } = this;
    context.fillStyle = color;
    if (!radius) return context.fillRect(x, y, width, height);
    context.beginPath();
    context.roundRect(x, y, width, height, Math.min(radius, Math.abs(width) / 2, Math.abs(height) / 2));
    context.fill();
  }

  /**
   * @param {number} x
   * @param {number} y
   * @param {number} radius
   * @param {string} color
   * @param {string} [border]
   * @param {number} [width] of the border
   */
  dot(x, y, radius, color, border, width = 2) {
    const { context } = this;
    context.beginPath();
    context.arc(x, y, radius, 0, 7);
    context.fillStyle = color;
    context.fill();
    if (!border) return;
    context.strokeStyle = border;
    context.lineWidth = width;
    context.stroke();
  }

  /**
   * Draws diagonal stripes inside of a box.
   * @param {number} x
   * @param {number} y
   * @param {number} width
   * @param {number} height
   * @param {string} color
   */
  hatch(x, y, width, height, color) {
    const { context } = this;
    const left = Math.max(x, 0);
    const right = Math.min(x + width, this.width);
    const top = Math.max(y, 0);
    const bottom = Math.min(y + height, this.height);
    if (right <= left || bottom <= top) return;
    context.save();
    context.beginPath();
    context.rect(left, top, right - left, bottom - top);
    context.clip();
    context.beginPath();
    // Stripes keep their places relative to the box when it is partly out of view.
    const offset = (left - x + (bottom - y - height)) % 8;
    for (let at = left - (bottom - top) - offset - 8; at < right; at += 8) {
      context.moveTo(at, bottom);
      context.lineTo(at + bottom - top, top);
    }
    context.strokeStyle = color;
    context.lineWidth = 1.6;
    context.stroke();
    context.restore();
  }

  /**
   * Draws a cross.
   * @param {number} x
   * @param {number} y
   * @param {number} size half of its width
   * @param {string} color
   * @param {number} [width]
   */
  cross(x, y, size, color, width = 2) {
    this.line([x - size, y - size, x + size, y + size], color, width);
    this.line([x - size, y + size, x + size, y - size], color, width);
  }
}

/** The boxes that labels have taken, so that the next ones do not overlap them. */
export class Labels {
  constructor() {
    /** @type {[number, number, number, number][]} */
    this.boxes = [];
  }

  /**
   * Takes a box if it is free.
   * @param {number} x
   * @param {number} y
   * @param {number} width
   * @param {number} height
   */
  take(x, y, width, height) {
    const isFree = this.isFree(x, y, width, height);
    if (isFree) this.boxes.push([x, y, width, height]);
    return isFree;
  }

  /**
   * @param {number} x
   * @param {number} y
   * @param {number} width
   * @param {number} height
   */
  isFree(x, y, width, height) {
    return !this.boxes.some(
      ([left, top, wide, high]) => x < left + wide && left < x + width && y < top + high && top < y + height,
    );
  }
}
