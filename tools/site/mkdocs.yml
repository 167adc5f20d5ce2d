# The manual as a site: ./dev docs.  The side bar is made by navigation.py.
site_name: holdfast
docs_dir: ../../docs
site_dir: ../../build/site
dev_addr: 127.0.0.1:8000
strict: true
# Links name files, so the pages can also be read without a server.
use_directory_urls: false
theme:
  name: material
  custom_dir: overrides
  # The theme would fetch its fonts from Google.
  font: false
  # With the headings in the side bar, the text is wide enough for 100 columns of code.
  features: [toc.integrate, navigation.footer]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Use dark colours}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Use light colours}
plugins:
  - search:
      # A hyphen separates nothing, so that a flag such as --break-at is one word.
      separator: '[\s:(),=/]+'
extra_css: [site.css]
hooks: [hooks.py]
