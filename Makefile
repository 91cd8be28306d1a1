# The commands of the kit; README.md explains them. LAB_NAME, SUITE and TOPOLOGY choose a lab.
PYTHON := .venv/bin/python
PYTEST := .venv/bin/pytest
APPS := shop guestbook mirror faults library logins
# Tools that check the Python packages. Deploys don't need them.
SUPPLY_CHAIN := .venv-supply-chain
# Ansible, which the benchmarks compare the kit with.
ANSIBLE := .venv-ansible
SAMPLE_JAR := sample-app/target/sample-app.jar
SAMPLE_JARS := $(SAMPLE_JAR) sample-app/target-boot3/sample-app.jar
APP_JARS := $(foreach app,$(APPS),tests/apps/$(app)/target/$(app).jar)
OLD_BOOT_JARS := $(foreach boot,2.7.18 3.1.12,tests/apps/notes/target/$(boot)/notes.jar)
COUNTER_JARS := $(foreach boot,2.7.18 4.2.1,tests/apps/counter/target/$(boot)/counter.jar)
CLIENTS_JAR := tests/apps/counter/target/clients/counter.jar
HABITS_JARS := $(foreach boot,2.7.18 4.2.1,tests/apps/habits/target/$(boot)/habits.jar)
# Let Python cache its bytecode: compiling takes half of a short run.
unexport PYTHONDONTWRITEBYTECODE
# A log to follow during the run, and the report that setup/timed.sh reads.
REPORT = --progress=.lab/reports/$@.log $(if $(REPORTS),--junitxml=$(REPORTS)/$@.xml -o junit_family=xunit1)
# Each worker takes the next story or file. Two labs keep two processors busy, and more make their JVMs time out.
WORKERS := 2
PARALLEL = $(PYTEST) -q -n $(WORKERS) --dist loadscope --no-loadscope-reorder $(REPORT)
# The longest files come first, so that all workers end at about the same time.
TESTS := tests/lab tests/apps tests/browser tests/unit

.PHONY: machine history help demo test test-all test-rest core-tests story-tests local-tests sweep-tests lint unit site full-site upgrade jars core-jars lab-images lab-tests app-tests sample-app library lab-up lab-down bench evidence swap-picture sweep settings-table set-up packages python browser engine sbom audit supply-chain-tools

help: ## Show this list
	@grep -E '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed 's/:.*## /\t/' | expand -t 14

demo: machine ## Start a cluster on this machine and verify it
	@setup/demo.sh

# `packages` runs alone, because it may ask for sudo's password.
CORE := packages -- python engine core-jars -- lint core-tests
REST := engine browser jars -- story-tests -- local-tests

test: machine history ## Lint, the quick tests, and the main job on a lab
	@PART=core setup/timed.sh $(CORE)

test-all: machine history ## Everything that CI runs: test and test-rest
	@PART=core setup/timed.sh $(CORE) -- $(REST)

test-rest: machine history ## What test-all adds to test: the other stories, local JVMs and slower unit tests
	@PART=core setup/timed.sh packages -- python -- $(REST)

sweep: machine history ## Rare environments and faults, and older upgrades
	@PART=core setup/timed.sh packages -- python -- engine browser jars -- sweep-tests

machine:
	@setup/machine.sh

# The tests of upgrades run released versions of the kit, back to this commit.
history:
	@git cat-file -e '16bd434^{commit}' 2>/dev/null || { \
	    echo "The tests need the commits of earlier releases: in a shallow clone, run 'git fetch --unshallow'." >&2; \
	    exit 1; }

# Only one of these workers has a lab.
core-tests: WORKERS := 3
core-tests:
	@$(PARALLEL) -m "not thorough and not sweep" $(TESTS)

story-tests:
	@$(PARALLEL) -m "thorough and not sweep" tests/lab

# Many of these tests wait for a server or a timer, so a third worker keeps both processors busy.
local-tests: WORKERS := 3
local-tests:
	@$(PARALLEL) -m "thorough and not sweep" $(filter-out tests/lab,$(TESTS))

# The model's new seeds take seconds, so the progress log shows their result first.
sweep-tests:
	@$(PARALLEL) -m sweep tests/unit tests/lab tests/apps

lint: set-up ## Check style, types, shell scripts and licences
	@.venv/bin/ruff format --check --quiet
	@.venv/bin/ruff check --quiet
	@.venv/bin/mypy --no-error-summary
	@said=$$(.venv/bin/lint-imports --no-logo --no-cache) || { echo "$$said"; exit 1; }
	@$(PYTHON) -m setup.settings_table --check
	@.venv/bin/pip-licenses >/dev/null
	@shellcheck -a -x -P .:roles setup/*.sh templates/redis/*.sh templates/keepalived/*/*.sh bench/ansible/*.sh .ci/run
	@# Python sets some of their variables, which a unit test checks (SC2154).
	@shellcheck -a -x -e SC2154 -P roles:session_cluster $$(find roles session_cluster -name '*.sh' ! -path '*/parts/*') \
	    session_cluster/features/*/scripts/parts/facts.sh session_cluster/features/*/scripts/parts/retire.sh

settings-table: set-up ## Write the reference in docs/settings.md
	@$(PYTHON) -m setup.settings_table

sbom: set-up supply-chain-tools ## List the Python packages with their licences, and write sbom.json
	@$(SUPPLY_CHAIN)/bin/cyclonedx-py environment --output-reproducible --output-file sbom.json $(PYTHON)
	@.venv/bin/pip-licenses --order=license

audit: supply-chain-tools ## Check the pinned Python packages for known vulnerabilities; needs the index's advisories
	@$(SUPPLY_CHAIN)/bin/pip-audit --strict --disable-pip --progress-spinner=off \
	    --requirement requirements.txt --requirement setup/requirements/supply-chain.txt \
	    --requirement setup/requirements/ansible.txt --requirement setup/requirements/uv.txt || { \
	    echo "The audit failed: the output above names vulnerable packages, or says that the index has no advisories." >&2; \
	    exit 1; }

supply-chain-tools:
	@setup/venv.sh $(SUPPLY_CHAIN) setup/requirements/supply-chain.txt

app-tests: browser jars ## The tests with local JVMs, and those of the error pages in a browser
	@$(PARALLEL) -m "not sweep" tests/apps tests/browser

unit: browser ## The tests that need no hosts
	@$(PARALLEL) -m "not sweep" tests/unit

site: machine set-up engine core-jars ## The story of the main job: deploy, both swaps, verify
	@$(PYTEST) -q $(REPORT) tests/lab/test_main_job.py

full-site: machine set-up engine core-jars ## The story of a site with TLS, a firewall and several hosts of each kind
	@$(PYTEST) -q $(REPORT) tests/lab/test_high_availability.py

upgrade: machine history set-up engine jars ## The story of the upgrade from the last release, with visitors
	@$(PYTEST) -q $(REPORT) tests/lab/test_upgrade.py

lab-images: machine set-up engine ## Build the images of the lab's hosts
	@$(PYTHON) -m lab images

lab-tests: machine history browser engine jars ## All stories of test-all
	@$(PARALLEL) -m "not sweep" tests/lab

define app-jar
tests/apps/$(1)/target/$(1).jar: tests/apps/$(1)/pom.xml $$(shell find tests/apps/$(1)/src -type f)
	@setup/apps.sh $(1)
endef
$(foreach app,$(APPS),$(eval $(call app-jar,$(app))))

tests/apps/notes/target/%/notes.jar: tests/apps/notes/pom.xml $(shell find tests/apps/notes/src -type f)
	@setup/maven.sh --file $< -Dboot=$* -DskipTests package

tests/apps/counter/target/%/counter.jar: tests/apps/counter/pom.xml $(shell find tests/apps/counter/src -type f)
	@setup/maven.sh --file $< -Dboot=$* -DskipTests package

$(CLIENTS_JAR): tests/apps/counter/pom.xml $(shell find tests/apps/counter/src -type f)
	@setup/maven.sh --file $< -Dboot=4.2.1 --activate-profiles clients -DskipTests package

tests/apps/habits/target/%/habits.jar: tests/apps/habits/pom.xml $(shell find tests/apps/habits/src -type f)
	@setup/maven.sh --file $< -Dboot=$* -DskipTests package

define sample-jar
$(1)/sample-app.jar: sample-app/pom.xml $$(shell find sample-app/src/main -type f)
	@setup/sample-app.sh package $(2)
endef
$(eval $(call sample-jar,sample-app/target,boot4))
$(eval $(call sample-jar,sample-app/target-boot3,boot3))

sample-app: $(SAMPLE_JARS) ## Build the sample app's JARs

library: python ## Rebuild the committed JARs of the Java library
	@$(PYTHON) -m setup.library

jars: $(SAMPLE_JARS) $(APP_JARS) $(OLD_BOOT_JARS) $(COUNTER_JARS) $(CLIENTS_JAR) $(HABITS_JARS)

core-jars: $(SAMPLE_JAR) tests/apps/shop/target/shop.jar $(lastword $(COUNTER_JARS))

lab-up: machine set-up engine ## Start bare hosts
	@$(PYTHON) -m lab up

lab-down: python ## Remove the lab's hosts
	@$(PYTHON) -m lab down

bench: machine set-up engine sample-app $(COUNTER_JARS) ## Run the benchmarks; BENCH="release commands" selects parts
	@setup/packages.sh bench
	@setup/venv.sh $(ANSIBLE) setup/requirements/ansible.txt
	@$(PYTHON) -m bench $(BENCH)

evidence: machine set-up engine sample-app ## Measure the session profiles and write the results as a page
	@setup/packages.sh bench
	@$(PYTHON) -m evidence lab

swap-picture: machine set-up engine sample-app ## Measure a swap and draw the README's picture
	@$(PYTHON) -m evidence swap

set-up: packages python

# One call for all packages, because apt is slow to start.
packages:
	@setup/packages.sh python lab checks $(PART:core=build engine mmdebstrap)

python:
	@setup/venv.sh

# Only the tests need a browser.
browser: set-up
	@setup/packages.sh browser

engine:
	@setup/engine.sh start
