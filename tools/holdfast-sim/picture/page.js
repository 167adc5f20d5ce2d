// The page: one run, one cursor.  Loaded last; everything above is classes.

class App {
  constructor(model, states) {
    this.model = model;
    this.states = states;
    this.filter = new Filter(model);
    this.view = new View(model, this.filter);
    this.selected = -1;
    this.position = null;
    this.spanTargets = [];
    this.tip = document.getElementById("tip");
    model.healedRow = this.findHealed();
    this.lanes = new Lanes(this);
    this.overview = new Overview(this);
    this.panels = new Panels(this);
    this.controls = new Controls(this);
  }

  findHealed() {
    const kind = this.model.kinds.findIndex((each) => each.name === "healed");
    return kind < 0 ? -1 : this.model.kind.indexOf(kind);
  }

  start() {
    const dark = matchMedia("(prefers-color-scheme: dark)");
    this.setTheme(dark.matches ? "dark" : "light");
    dark.addEventListener("change", () => this.setTheme(dark.matches ? "dark" : "light"));
    new ResizeObserver(() => this.resized()).observe(this.lanes.scroll);
    window.addEventListener("hashchange", () => this.followLink());
    this.controls.showCount();
    this.resized();
    this.followLink();
  }

  setTheme(theme) {
    document.documentElement.dataset.theme = theme;
    readPalette();
    this.controls.drawChips();
    this.redraw();
  }

  resized() {
    this.view.width = this.lanes.scroll.clientWidth;
    this.lanes.place();
    this.redraw();
  }

  // Draws once per frame of the screen, however often it is asked.
  redraw() {
    if (this.drawing) return;
    this.drawing = true;
    requestAnimationFrame(() => {
      this.drawing = false;
      this.spanTargets = [];
      this.lanes.draw();
      this.overview.draw();
      this.panels.draw();
      this.writeLink();
      document.body.dataset.drawn = Number(document.body.dataset.drawn || 0) + 1;
    });
  }

  // --- the cursor

  select(row, { keepView = false, keepList = false } = {}) {
    this.selected = row;
    if (row >= 0) {
      if (this.model.position[row] >= 0 && !(this.position !== null && this.model.concerns(row, this.position))) {
        this.position = this.model.position[row];
      }
      if (!keepView) this.view.reveal(row);
      if (!keepView) this.lanes.reveal(row);
      if (!keepList) this.panels.showInList(row);
    }
    this.notice("");
    this.redraw();
  }

  // The test for rows of the same node, position or operation as `like`; undefined for anything else.
  sameAs(like, same) {
    const { model } = this;
    return {
      node: (row) => model.node[row] === model.node[like],
      position: (row) => this.position !== null && model.concerns(row, this.position),
      operation: (row) => model.operation[row] >= 0 && model.operation[row] === model.operation[like],
    }[like < 0 && same !== "position" ? "" : same];
  }

  // To the next shown row in a direction, of the same node, position or operation if asked for.
  step(direction, same = "") {
    const { model, selected } = this;
    const fits = this.sameAs(selected, same);
    const from = selected >= 0 ? selected : direction > 0 ? -1 : model.count;
    const row = this.filter.next(from, direction, fits);
    if (row >= 0) this.select(row);
    else this.notice(direction > 0 ? "there is no later one" : "there is no earlier one");
  }

  otherEnd() {
    const m = this.selected < 0 ? -1 : this.model.message[this.selected];
    if (m < 0) return this.notice("the cursor is on no frame");
    const { sent, ended } = this.model.messages;
    const row = this.selected === sent[m] ? ended[m] : sent[m];
    if (row >= 0) this.select(row);
    else this.notice("the other end of this frame is not on the page");
  }

  toFailure() {
    const rows = [...this.model.failureRows];
    if (rows.length === 0) return this.notice(this.model.run.failed ? "the failure is not on this page" : "the run broke no property");
    const row = rows[(rows.indexOf(this.selected) + 1) % rows.length];
    this.view.approach(row);
    this.select(row);
  }

  choosePosition(text) {
    if (!/^\d*$/.test(text.trim())) return this.notice(`'${text}' is no position; use a number`);
    this.notice("");
    this.position = text.trim() === "" ? null : Number(text);
    this.redraw();
  }

  pan(share) {
    this.view.pan(share * (this.view.width - this.view.left));
    this.redraw();
  }

  notice(text) {
    const notice = document.getElementById("notice");
    notice.textContent = text;
    notice.hidden = text === "";
  }

  // --- the address, which holds the whole view

  // The cursor, the filter, the position of the side panel and the scale; and apart from them, the zoom.
  link() {
    const { model, view, selected } = this;
    const cursor = selected < 0 ? ["event", "none"] : model.event[selected] >= 0 ? ["event", model.event[selected]] : ["line", selected];
    const parts = [cursor, ...this.controls.filterAsLink()];
    if (this.position !== null || model.position[selected] >= 0) parts.push(["panel", this.position ?? "none"]);
    if (view.mode !== "order") parts.push(["scale", view.mode]);
    const zoom = [view.from, view.to].map((at) => Number(at.toFixed(3))).join(",");
    return ["#" + new URLSearchParams(parts).toString().replaceAll("%2C", ","), "&zoom=" + zoom];
  }

  // Browsers limit how often a page may change its address, so a new zoom waits until the mouse rests.
  writeLink() {
    const [choice, zoom] = this.link(), [oldChoice, oldZoom] = this.linked;
    if (choice === oldChoice && zoom === oldZoom) return;
    this.linked = [choice, zoom];
    clearTimeout(this.linkTimer);
    const write = () => history.replaceState(null, "", choice + zoom);
    if (choice === oldChoice) this.linkTimer = setTimeout(write, 200);
    else write();
  }

  // Shows the view that the address names.  Any part may be missing, as in #event=416 or #line=1234.
  followLink() {
    const link = new URLSearchParams(location.hash.slice(1));
    const { view, controls } = this;
    clearTimeout(this.linkTimer);
    this.position = null;
    this.select(-1);
    controls.setFilter(link);
    controls.setScale(link.get("scale") === "time" ? "time" : "order");
    controls.changed();
    view.fit();
    if (link.has("event") || link.has("line")) this.followCursor(link);
    else this.showFailure();
    if (link.has("panel")) this.position = /^\d+$/.test(link.get("panel")) ? Number(link.get("panel")) : null;
    const [from, to] = (link.get("zoom") ?? "").split(",").map(Number);
    if (from < to && Number.isFinite(to - from)) view.show(from, to);
    this.linked = this.link();
  }

  followCursor(link) {
    const { model } = this;
    const [what, number] = link.has("event") ? ["event", link.get("event")] : ["line", link.get("line")];
    if (number === "none") return;
    const row = !/^\d+$/.test(number) ? -1 : what === "event" ? model.rowOfEvent(Number(number), true) : Number(number);
    if (row >= 0 && row < model.count) {
      this.view.approach(row);
      return this.select(row);
    }
    const last = model.run.last_event;
    this.notice(`the link names ${what} '${number}', which is not on this page` + (what === "event" && last >= 0 ? `; the run's last event is ${last}` : ""));
  }

  // A failed run opens at its failure, and shows the events that the failure names.  The log's run does
  // that only if all signs fit, because its frames tell the story.
  showFailure() {
    const { model, view } = this;
    const first = model.failures.find((failure) => failure.row >= 0);
    if (first === undefined) return;
    const named = /\bposition (\d+)/.exec(first.text);
    if (named) this.position = Number(named[1]);
    view.approach(first.row);
    const places = [first.row, ...model.namedRows].map((row) => view.at(row));
    const [from, to] = [Math.min(...places), Math.max(...places)], margin = (to - from) * 0.12;
    const fits = to - from + 2 * margin < (view.width - view.left) / SPACING_OF_SIGNS;
    if ((fits || !model.runsLog) && (from - margin < view.from || to + margin > view.to)) {
      const half = Math.max((to - from) / 2 + margin, (view.to - view.from) / 2);
      view.show((from + to) / 2 - half, (from + to) / 2 + half);
    }
    this.select(first.row);
  }
}

const began = performance.now();
try {
  const data = JSON.parse(document.getElementById("data").textContent);
  window.picture = new App(new Model(data), new States(data, data.run.nodes));
  window.picture.start();
  requestAnimationFrame(() => requestAnimationFrame(() => {
    document.body.dataset.loadMs = Math.round(performance.now() - began);
  }));
} catch (error) {
  document.getElementById("run-title").textContent = "This page cannot be shown: " + error.message;
  throw error;
}
