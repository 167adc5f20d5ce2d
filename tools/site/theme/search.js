// Lists the sections that contain every word of the query.  Words match as plain text, so that
// flags and names such as --no-shrink and holdfast_log_bytes are found as they are typed.
/* global searchIndex */
"use strict";

const RESULTS_MAX = 50;

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

// Words in a title count most, and then the whole query in the text.  Most readers are users, so
// the pages on internals count half.
function scoreOf(section, words) {
  const [title, text] = [section.title.toLowerCase(), section.text.toLowerCase()];
  if (!words.every((word) => title.includes(word) || text.includes(word))) return 0;
  const inTitle = words.filter((word) => title.includes(word)).length;
  const score = 1 + 10 * inTitle + Math.min(text.split(words.join(" ")).length - 1, 9);
  return section.url.startsWith("internals/") ? score / 2 : score;
}

function excerptOf(text, words) {
  const lower = text.toLowerCase();
  const found = [words.join(" "), ...words].find((word) => lower.includes(word)) ?? "";
  const begin = lower.indexOf(found);
  const end = begin + found.length;
  const before = begin > 80 ? text.slice(begin - 80, begin).replace(/^\S*/, "…") :
    text.slice(0, begin);
  const after = end + 160 < text.length ? text.slice(end, end + 160).replace(/\S*$/, "…") :
    text.slice(end);
  return element("p", {}, before, element("mark", {}, text.slice(begin, end)), after);
}

function show(query) {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const found = (words.length > 0 ? searchIndex : [])
    .map((section) => ({...section, score: scoreOf(section, words)}))
    .filter((section) => section.score > 0)
    .sort((first, second) => second.score - first.score);
  document.getElementById("count").textContent = words.length === 0 ? "Type a word above." :
    `Sections found: ${found.length}` +
    (found.length > RESULTS_MAX ? `. These are the best ${RESULTS_MAX}.` : ".");
  document.getElementById("results").replaceChildren(...found.slice(0, RESULTS_MAX).map((hit) => {
    const title = hit.page === hit.title ? hit.page : `${hit.page} › ${hit.title}`;
    return element("article", {}, element("a", {href: hit.url}, title),
      excerptOf(hit.text, words));
  }));
}

const box = document.querySelector("input[name=q]");
box.value = new URLSearchParams(location.search).get("q") ?? "";
box.addEventListener("input", () => show(box.value));
box.focus();
show(box.value);
