// Two settings for the search of mkdocs-material.
"use strict";

// The search compares whole words, and takes the signs in `--seed` or `sim::World` for operators.
// So a query becomes the beginnings of its words: "restoring backups" finds "Restore a backup".
// Short words stay whole, so that the search still ignores "how" and "do".  It would highlight
// "a" and "I" in many other words.  The theme itself adds the star after the last word.
window.__search = {
  transform: (query) => (query.match(/\w+([.-]\w+)*/g) ?? [])
    .filter((word) => !/^[ai]$/i.test(word))
    .map((word) => word.length < 4 ? word : word.replace(/(?<=\w{4})(ing|ed|es|e|s)$/i, "") + "*")
    .join(" ").replaceAll("-", "\\-").replace(/\*$/, ""),
};

// The theme repeats the search of an address with ?q=, so "back" leads from a result to the list.
document.addEventListener("click", (event) => {
  if (!event.target.closest(".md-search-result__link")) return;
  const address = new URL(location.href);
  address.searchParams.set("q", document.forms.search.query.value);
  history.replaceState(null, "", address);
});
