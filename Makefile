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
COUNTER_JARS := $(foreach boot,2.7.18 4.1.2,tests/apps/counter/target/$(boot)/counter.jar)
HABITS_JARS := $(foreach boot,2.7.18 4.1.2,tests/apps/habits/target/$(boot)/habits.jar)
# Let Python cache its bytecode: compiling takes half of a short run.
unexport PYTHONDONTWRITEBYTECODE
# The tests of one kind of lab.
REST_LABS := rest-own rest-two-lbs rest-spring rest-light
# A log to follow during the run, each test's time, and the report that setup/timed.sh reads.
REPORT = --progress=.lab/reports/$@ $(if $(REPORTS),--junitxml=$(REPORTS)/$@.xml -o junit_family=xunit1)
# One queue of batches (tests/batches.py). There are more workers than processors, since lab tests often wait.
WORKERS := 3
QUEUE = $(PYTEST) -q -n $(WORKERS) --dist loadscope -m "not sweep" $(REPORT)
TESTS := tests/lab tests/apps tests/browser tests/unit

.PHONY: history help demo test test-all test-rest core-tests all-tests rest-tests lint unit core-unit site full-site upgrade rest-set-up $(REST_LABS) rest-local jars core-jars lab-images lab-tests app-tests sample-app library lab-up lab-down bench evidence sweep settings-table set-up packages python browser engine sbom audit supply-chain-tools

help: ## Show this list
	@grep -E '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed 's/:.*## /\t/' | expand -t 14

demo: ## Start a cluster on this machine and verify it
	@setup/demo.sh

SET_UP := packages python -- engine lint
REST_NEEDS := browser jars

test: history ## Tests of the main features: 15 to 20 minutes, including the set-up
	@PART=core setup/timed.sh $(SET_UP) core-jars -- core-tests

test-all: history ## All tests except the sweep
	@PART=core setup/timed.sh $(SET_UP) $(REST_NEEDS) -- all-tests

test-rest: history ## The tests that `make test` leaves out; SHARE=1 to 6 runs a sixth of them
	@setup/timed.sh rest-set-up -- rest-tests

# The tests of upgrades run released versions of the kit, back to this commit.
history:
	@git cat-file -e '16bd434^{commit}' 2>/dev/null || { \
	    echo "The tests need the commits of earlier releases: in a shallow clone, run 'git fetch --unshallow'." >&2; \
	    exit 1; }

core-tests:
	@$(QUEUE) --part=core $(filter-out tests/browser,$(TESTS))

all-tests:
	@$(QUEUE) $(TESTS)

rest-tests:
	@$(QUEUE) --part=rest$(SHARE:%=/%) $(TESTS)

lint: set-up ## Check style, types, shell scripts and licences
	@.venv/bin/ruff format --check --quiet
	@.venv/bin/ruff check --quiet
	@.venv/bin/mypy --no-error-summary
	@said=$$(.venv/bin/lint-imports --no-logo --no-cache) || { echo "$$said"; exit 1; }
	@$(PYTHON) -m setup.settings_table --check
	@.venv/bin/pip-licenses >/dev/null
	@shellcheck -a -x -P .:roles setup/*.sh templates/redis/*.sh templates/keepalived/*/*.sh templates/app/etc/*.sh bench/ansible/*.sh .ci/run
	@# Python sets some of their variables, which a unit test checks (SC2154).
	@shellcheck -a -x -e SC2154 -P roles:session_cluster $$(find roles session_cluster -name '*.sh' ! -path '*/parts/*')

settings-table: set-up ## Write the references in docs/settings.md and docs/commands.md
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

app-tests: browser $(SAMPLE_JAR) $(APP_JARS) $(OLD_BOOT_JARS) ## Test the sample app with Spring Boot 3 and 4, and in a browser
	@$(PYTEST) -q -m "not sweep" $(REPORT) tests/apps tests/browser

unit: browser ## The tests that need no hosts
	@$(PYTEST) -q -n 4 $(REPORT) tests/unit

core-unit: set-up core-jars
	@$(PYTEST) -q -n 2 --part=core $(REPORT) tests/apps tests/unit

site: set-up engine core-jars ## Test deploys, releases, rollbacks and profile switches on Debian 12 lab hosts
	@$(PYTEST) -q --part=core --ignore=tests/lab/test_upgrade.py $(REPORT) tests/lab

full-site: set-up engine core-jars ## Test Debian 13 with TLS, a firewall and several hosts of each kind
	@$(PYTEST) -q $(REPORT) tests/lab/test_full_site.py

upgrade: engine core-jars ## Test the upgrade from the last release, with visitors
	@$(PYTEST) -q --part=core $(REPORT) tests/lab/test_upgrade.py

rest-set-up: engine $(REST_NEEDS)

$(REST_LABS):
	@LABS_OF=$(@:rest-%=%) $(PYTEST) -q -m "not sweep" --part=rest$(SHARE:%=/%) --lab=$(@:rest-%=%) $(REPORT) tests/lab

rest-local:
	@$(PYTEST) -q -n 2 --dist worksteal -m "not sweep" --part=rest$(SHARE:%=/%) $(REPORT) tests/apps tests/browser tests/unit

lab-images: set-up engine ## Build the images of the lab's hosts
	@$(PYTHON) -m lab images

lab-tests: browser engine jars ## The tests that need lab hosts
	@$(QUEUE) tests/lab

sweep: history browser engine jars ## Exhaustive tests, such as a kill at every step; takes hours
	@$(PYTEST) -q -m sweep $(REPORT) tests/lab tests/apps

define app-jar
tests/apps/$(1)/target/$(1).jar: tests/apps/$(1)/pom.xml $$(shell find tests/apps/$(1)/src -type f)
	@setup/apps.sh $(1)
endef
$(foreach app,$(APPS),$(eval $(call app-jar,$(app))))

tests/apps/notes/target/%/notes.jar: tests/apps/notes/pom.xml $(shell find tests/apps/notes/src -type f)
	@setup/maven.sh --file $< -Dboot=$* -DskipTests package

tests/apps/counter/target/%/counter.jar: tests/apps/counter/pom.xml $(shell find tests/apps/counter/src -type f)
	@setup/maven.sh --file $< -Dboot=$* -DskipTests package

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

jars: $(SAMPLE_JARS) $(APP_JARS) $(OLD_BOOT_JARS) $(COUNTER_JARS) $(HABITS_JARS)

core-jars: $(SAMPLE_JAR) tests/apps/shop/target/shop.jar

lab-up: set-up engine ## Start bare hosts
	@$(PYTHON) -m lab up

lab-down: set-up ## Remove the lab's hosts
	@$(PYTHON) -m lab down

bench: set-up engine sample-app $(COUNTER_JARS) ## Run the benchmarks; BENCH="growth batches" selects parts
	@setup/packages.sh bench
	@setup/venv.sh $(ANSIBLE) setup/requirements/ansible.txt
	@$(PYTHON) -m bench $(BENCH)

evidence: set-up engine sample-app ## Measure the session profiles and write the results as a page
	@setup/packages.sh bench
	@$(PYTHON) -m evidence lab

set-up: packages python

# One call for all packages, because apt is slow to start.
packages:
	@setup/packages.sh lab checks $(PART:core=build engine mmdebstrap)

python:
	@setup/venv.sh

# Only the tests need a browser.
browser: set-up
	@setup/packages.sh browser

engine:
	@setup/engine.sh start
