# The manual as a site: ./dev docs.  The side bar is made by navigation.py.
site_name: holdfast
docs_dir: ../../docs
site_dir: ../../build/site
dev_addr: 127.0.0.1:8000
strict: true
# Links name files, so the site also works without a server.
use_directory_urls: false
# The themes of MkDocs load scripts from other hosts, and their search needs a server.
theme:
  name: null
  custom_dir: theme
  static_templates: [search.html]
plugins: []
hooks: [hooks.py]
