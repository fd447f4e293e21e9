# The configuration of deploy/site. hooks.py adds the navigation.
site_name: Trestle manual
docs_dir: ../../../docs
site_dir: ../../target/site
use_directory_urls: false
hooks: [hooks.py]
extra_css: [manual.css]
theme:
  name: material
  font: false # The theme would load its fonts from Google.
  features: [navigation.top]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: indigo
      toggle: { icon: material/weather-night, name: Use dark colors }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: indigo
      toggle: { icon: material/weather-sunny, name: Use light colors }
extra:
  generator: false
markdown_extensions:
  - tables
  - pymdownx.superfences
  - toc: { permalink: true }
