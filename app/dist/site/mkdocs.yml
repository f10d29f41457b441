# The manual as a searchable site; ../build-manual builds it. hooks.py derives the navigation from app/docs/README.md.
site_name: Scrimp LB
site_description: A reverse proxy and load balancer for people with a few cheap servers
site_url: !ENV [SITE_URL, ""]
docs_dir: ../../docs
site_dir: ../../target/documentation
strict: true
hooks: [hooks.py]
extra_css: [style.css]

extra:
  source_url: !ENV [SOURCE_URL, ""]

theme:
  name: material
  font: false # The default would load fonts from Google.
  logo: icon.svg # hooks.py takes it from the console.
  favicon: icon.svg
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, toggle: {icon: material/weather-night, name: Dark mode}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, toggle: {icon: material/weather-sunny, name: Light mode}}

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
