// Makes mdBook's theme work with a keyboard and a screen reader. tests/page/book.js checks that.

/* global document */

// The button of the sidebar is a label, which cannot get the focus.
const sidebarToggle = document.getElementById("mdbook-sidebar-toggle");
sidebarToggle.role = "button";
sidebarToggle.tabIndex = 0;
sidebarToggle.addEventListener("keydown", (event) => {
  if (event.key !== "Enter" && event.key !== " ") return;
  event.preventDefault();
  sidebarToggle.click();
});

document.getElementById("mdbook-searchbar").ariaLabel = "Search the manual";

// In a table or a block of code that is too wide, the arrow keys scroll. Elsewhere, they turn the page.
for (const block of document.querySelectorAll(".table-wrapper, pre > code")) {
  block.tabIndex = 0;
  block.addEventListener("keydown", (event) => {
    if (event.key.startsWith("Arrow") && block.scrollWidth > block.clientWidth) event.stopPropagation();
  });
}
