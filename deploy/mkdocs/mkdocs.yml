# build_site.py adds the navigation.
site_name: Burrow manual
# Links name files, so that they work without a web server.
use_directory_urls: false
theme:
  name: material
  custom_dir: theme
  font: false
  logo: icon.svg
  favicon: icon.svg
  palette:
    primary: white
  features: [navigation.top]
markdown_extensions:
  - pymdownx.superfences
  - sane_lists
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
