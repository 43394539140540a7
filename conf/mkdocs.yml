# scripts/site.sh copies this file next to a folder `pages` that has the layout of the repository.
site_name: Conclave
docs_dir: pages
use_directory_urls: false

theme:
  name: material
  font: false # The site must work without the internet.
  features: [navigation.sections, navigation.top, search.highlight]

plugins:
  - search:
      separator: '[\s\-,:()]+' # The default leaves these marks on the words.

markdown_extensions:
  - sane_lists
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the anchors of GitHub

nav:
  - Overview: README.md
  - When to choose Conclave: docs/choose.md
  - Set up:
      - docs/operations.md
      - docs/install.md
      - docs/deploy.md
      - docs/kubernetes.md
      - docs/secure.md
      - docs/tenants.md
      - docs/applications.md
  - Migrate:
      - docs/migration.md
      - docs/from-etcd.md
      - docs/from-etcd-to-conclaved.md
  - Operate:
      - docs/monitor.md
      - docs/backup.md
      - docs/members.md
      - docs/upgrade.md
      - Rate limits: docs/budgets.md
      - docs/troubleshoot.md
      - docs/repair.md
  - ZooKeeper clients:
      - docs/compatibility.md
      - docs/sasl.md
      - docs/coordinator.md
      - docs/client.md
      - Recipes: docs/recipes/README.md
  - etcd clients:
      - docs/etcd.md
      - docs/etcd-auth.md
      - docs/etcd-operations.md
  - Reference:
      - docs/reference/configuration.md
      - docs/reference/flags.md
      - docs/reference/metrics.md
      - docs/reference/commands.md
      - docs/reference/http-api.md
      - docs/limits.md
      - docs/shell.md
      - docs/admin.md
      - docs/reference/setup.md
      - docs/reference/operations.md
      - docs/reference/interfaces.md
      - docs/reference/differences.md
      - docs/performance.md
      - docs/glossary.md
      - docs/stability.md
      - SECURITY.md
      - CHANGELOG.md
  - Internals:
      - docs/architecture.md
      - CONTRIBUTING.md
      - Build and test: docs/contributing.md
      - Design decisions: docs/decisions/README.md
      - docs/formats/README.md
      - Specifications: docs/specification/README.md
