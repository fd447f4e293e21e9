package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.manual.OptionReference;
import org.trestle.admin.web.api.CommandRoute;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;
import org.trestle.feature.apiv1.ApiV1Operation;
import org.trestle.feature.support.DeclaredHandlers;
import org.trestle.operations.diagnostics.metrics.MetricDescriptions;
import org.trestle.runtime.config.OptionScope;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.CommandLineClient;
import org.trestle.testing.GeneratedPage;
import org.trestle.testing.Repository;
import org.trestle.turn.relay.RelayCounters;

/** Generates the reference pages from the definitions in the code, and fails when a page is out of date. */
final class ReferencePagesTest {
    private final List<ConsoleCommand<?>> commands = Capabilities.commands().commands();

    @Test
    void commands() throws IOException {
        GeneratedPage page = new GeneratedPage("commands.md", "Commands", """
                A command is sent to the running node on the same host. The same commands are available over SSH, where the word
                `trestle` is optional, and through the [HTTP API](http-api.md). The [local commands](#local-commands) work only in a shell.

                `xmpp` and `trestle` accept each other's commands, and this manual uses the name of the tables below. The exceptions are `user` and `status`,
                which mean something else under each name, and words such as `restart`, `drain` and `certs`, which several groups have and which need their group.

                On a terminal, `xmpp help` and `trestle help` show the main commands and the topics, and `xmpp help cluster` shows one topic with an
                example. With `--all`, or in a pipe, they print one line for each command.

                Every command accepts `--json` (print the result as one JSON object), `--node DIR` (select the node by its data directory)
                and `--help`. The exit status is 0 on success and 1 on failure; with `--check`, 2 means that the node does not serve clients.
                A `backup` command exits with 3 if it has done its work except for the items that it lists as missing.
                An operator account with the role `audit` may run only the read-only commands, and may not use `--show-secrets`.

                With `--json`, a failure has a `code` that never changes: `invalid`, `forbidden`, `missing`, `conflict` (as for something that exists already),
                `busy` (try again), `unreachable` (the node did not answer) or `internal`. A command that is not read-only reports `changed` when it succeeds.
                That is false if a setting had the value already, and true for an action such as a restart or a new password.
                `--token-file`, `--ticket-file`, `--password-file`, `--shared-secret-file` and `--passcode-file` read the argument of that name from a file,
                or with `-` from standard input.

                Times and sizes are written [as in options](options.md#durations-and-sizes).
                A user's name without a domain is in the primary domain. Where a command takes a user or a domain, a word with a dot is
                a domain unless an account has that name; a final dot, as in `spam.example.`, always makes it a domain.
                """);
        for (String program : commands.stream()
                .map(command -> command.path().get(0))
                .distinct()
                .toList()) {
            page.section(program).row("Command", "Description", "Read-only");
            commands.stream()
                    .filter(command -> command.path().get(0).equals(program))
                    .forEach(command -> page.row(
                            (program.equals("xmpp") ? "`" : "`trestle ") + command.line() + "`",
                            command.summary(),
                            command.permission() == ConsoleCommand.Permission.LOOK ? "yes" : ""));
        }
        addLocalCommands(page);
        page.verify();
    }

    private static void addLocalCommands(GeneratedPage page) {
        page.section("Local commands").text("""
                These commands start a program or work on this host's files. They need no running node, and run only in a shell. Over SSH and HTTP,
                `xmpp doctor` examines the running node. Of the commands above, `trestle node restart` needs a shell too.
                """);
        page.row("Command", "Description");
        CommandLineClient.usage()
                .lines()
                .takeWhile(line -> line.startsWith("trestle "))
                .map(line -> line.split(" {2,}"))
                .forEach(columns -> page.row("`" + columns[0] + "`", columns[1]));
        page.row("`trestle connector --config FILE`", "runs a connector beside a call bridge");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void limits(@TempDir Path place) throws Exception {
        Node node = RunningNodeFixture.startNode(place);
        try {
            LimitsPage.generate().keepWrittenText().verify();
            LimitsPage.handlers(DeclaredHandlers.of(Capabilities.declarations()), node.routes())
                    .verify();
        } finally {
            node.close();
        }
    }

    @Test
    void settings() throws IOException {
        SettingsPage.generate(Capability.settingsOf(Capabilities.declarations()), Capabilities.commands())
                .verify();
    }

    @Test
    void httpApi() throws IOException {
        GeneratedPage page = new GeneratedPage("http-api.md", "HTTP API", """
                A node serves the complete schemas of its routes at `/api/openapi.json`. [Use the HTTP API](../how-to/web-console.md#use-the-http-api) covers
                authentication and errors.

                ## /api/v2

                Every [command](commands.md) has a route that returns the result of the command's `--json` option:

                - **Path.** Append the command's words, without `trestle`, to `/api/v2/`, and separate them with slashes.
                - **Method.** A read-only command uses GET, and every other one POST. A read-only command with a file as an argument also accepts POST.
                - **Fields.** An argument has its own name, and a choice such as `<on|off>` is named `value`. An option loses its `--` and a final `-file`.

                A first `xmpp oidc set`, and other commands that connect to a new server, also need that server's address and secret.
                In these examples, optional fields are in square brackets:
                """);
        page.row("Command", "Request", "Fields");
        for (String words : List.of("xmpp cluster status", "xmpp callbridge add-secret", "xmpp callbridge handover")) {
            ConsoleCommand<?> command = commands.stream()
                    .filter(each -> each.words().equals(words))
                    .findFirst()
                    .orElseThrow();
            page.row(
                    "`" + command.line() + "`",
                    (CommandRoute.isReadOnly(command) ? "`GET " : "`POST ") + CommandRoute.path(command) + "`",
                    Stream.concat(command.usage().arguments().stream(), command.usage().options().stream())
                            .map(ReferencePagesTest::field)
                            .collect(Collectors.joining(", ")));
        }
        page.section("/api/v1").text("""
                These routes serve [scripts written for Cisco Meeting Server](../how-to/meeting-server.md#use-scripts-written-for-cisco-meeting-server).
                Their fields are optional, except that a new call needs `coSpace` and a TURN server needs one of its addresses.
                """).row("Method", "Path", "Fields", "Description");
        for (ApiV1Operation operation : ApiV1Operation.values()) {
            page.row(
                    operation.method(),
                    "`" + operation.path() + "`",
                    operation.fields().stream().map(name -> "`" + name + "`").collect(Collectors.joining(", ")),
                    operation.summary());
        }
        page.verify();
    }

    private static String field(Usage.Parameter parameter) {
        String name = "`" + parameter.field() + "`";
        return parameter.required() ? name : "[" + name + "]";
    }

    /** Each section that a capability declares replaces the section of that name, or is appended. */
    @Test
    void referenceConf() throws IOException {
        Path file = Repository.modules().stream()
                .map(module -> module.resolve("src/main/resources/reference.conf"))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow();
        String expected = Files.readString(file);
        List<String> sections = new ArrayList<>(LimitOptionSections.generate());
        Capabilities.declarations().forEach(capability -> sections.addAll(capability.optionSections()));
        for (String section : sections) {
            String opening = section.lines()
                    .filter(line -> line.endsWith("{"))
                    .findFirst()
                    .orElseThrow();
            String text = section.indent(2).replaceAll("(?m) +$", "");
            Matcher present = Pattern.compile("(?m)(^  #.*\\n)*^  " + Pattern.quote(opening) + "\\n(?s:.*?)^  }\\n")
                    .matcher(expected);
            expected = present.find()
                    ? present.replaceFirst(Matcher.quoteReplacement(text))
                    : expected.substring(0, expected.lastIndexOf('}')) + "\n" + text + "}\n";
        }
        if (System.getProperty("trestle.golden", "").equals("write")) {
            Files.writeString(file, expected);
        }
        assertEquals(
                expected, Files.readString(file), "change the options in their capability, and regenerate " + file);
    }

    @Test
    void options() throws IOException {
        GeneratedPage page = new GeneratedPage("options.md", "Configuration options", """
                A node reads its options from `/etc/trestle/trestle.conf`, or from the file given to `trestle run --config`. The syntax is HOCON:
                `trestle.listen.client = 5222` and `trestle { listen { client = 5222 } }` are equivalent. Lists are written
                like `["a", "b"]`; `null` means that the option is not set. Settings that the whole
                cluster shares are changed with [commands](commands.md) or a [settings file](settings.md) instead.

                The file may be in UTF-8, or in UTF-16 with a byte order mark, and may have any line endings. Flags are `true`, `yes`, `on` or `1`, and `false`, `no`, `off` or `0`.
                The letter case of flags and units does not matter. Enclose a value in double quotes if it contains a character such as `:`, `@`
                or `#`. The same rules apply to included files and to the file of a standalone relay. Each option below is shown with its default.

                ## Durations and sizes

                Options, commands and the settings file read them alike. A number may have a decimal point, but no comma.

                - A **duration** is one or more numbers with the units `ms`, `s`, `m` or `min`, `h` and `d`, or their full names: `5 min`, `1h30m`, `2d`.
                - A **size** has the unit `B`, `K`, `M`, `G` or `T`, in powers of 1024: `2G`, `2GB` and `2 GiB` are equal. An option may omit `B`.
                """);
        addScopes(page);
        Map<String, List<OptionReference.Item>> sections = OptionReference.read().stream()
                .collect(Collectors.groupingBy(ReferencePagesTest::heading, LinkedHashMap::new, Collectors.toList()));
        sections.forEach((heading, items) -> {
            page.section(heading);
            if (heading.equals("trestle.rates")) {
                page.text("""
                        [Limits](limits.md#rates) lists these options with their defaults. `trestle.rates.NAME` sets a burst, and `trestle.rates.NAME-refill`
                        the time in which a used burst returns. A call bridge reads its rates from its own file.
                        """);
            } else {
                items.forEach(item -> page.paragraph(describe(item)));
            }
        });
        page.verify();
    }

    private static void addScopes(GeneratedPage page) {
        page.section("Options on which the nodes should agree").text("""
                A join and [the doctor](doctor.md#options) compare these options, and print the lines that a node lacks. A section stands for all of its options that
                are not listed in another place. A witness needs only the options in `cluster`.
                """);
        for (OptionScope scope : OptionScope.values()) {
            String meaning = switch (scope) {
                case PER_NODE -> "Not compared, because they describe one machine";
                case UNUSED_BY_MEMBERS -> "Not compared, because they are initial values or belong to other programs";
                case SET_ON_ALL -> "Set on all nodes or on none, with any value";
                case EQUAL -> "The same value";
                case EQUAL_CERTIFICATES -> "A file with the same certificates";
                case EQUAL_SECRET -> "A file with the same secret";
            };
            page.paragraph(scope.declared().stream()
                    .map(name -> "`" + name.substring("trestle.".length()) + "`")
                    .collect(Collectors.joining(", ", "- **" + meaning + ":** ", "")));
        }
    }

    /** Returns the name of the top-level section that contains an item. */
    private static String heading(OptionReference.Item item) {
        String name = item instanceof OptionReference.Group group
                ? group.options().get(0).name()
                : ((OptionReference.Section) item).name() + ".*";
        int end = name.indexOf('.', "trestle.".length());
        return end < 0 ? "General" : name.substring(0, end);
    }

    private static String describe(OptionReference.Item item) {
        if (item instanceof OptionReference.Section section) {
            return "**`" + section.name() + ".*`**<br>" + section.description();
        }
        OptionReference.Group group = (OptionReference.Group) item;
        return group.options().stream()
                .map(option -> "`" + option.name() + " = " + option.defaultValue() + "`<br>")
                .collect(Collectors.joining("", "- ", group.description()));
    }

    @Test
    void alarms() throws IOException {
        GeneratedPage page = new GeneratedPage("alarms.md", "Alarms", """
                `xmpp alarms` lists the active alarms of all nodes, each with its cause and a remedy. In JSON, `type` is one of the values below,
                `about` identifies the affected node, call bridge or certificate, `words` is the description and `cure` is the remedy.
                """);
        page.row("Type", "Meaning");
        page.sortedRows(Capability.alarmsOf(Capabilities.declarations()).stream()
                .map(alarm -> new String[] {"`" + alarm.type() + "`", alarm.meaning()})
                .toList());
        page.verify();
    }

    @Test
    void tablesThatBackupsOmit() throws IOException {
        GeneratedPage page = new GeneratedPage(
                Repository.file("xmpp-server/src/test/resources/backup-omissions.md"), "Tables that backups omit", """
                A backup contains every table of the replicated state except these. A restored cluster starts without
                their rows, and a rollback leaves them unchanged.
                """);
        page.row("Table", "Reason");
        TableCatalog catalog = Capabilities.catalog();
        for (String table : catalog.names()) {
            if (catalog.kindOf(table) == TableKind.LIVE_STATE) {
                String reason = Objects.toString(catalog.omissionReason(table), "");
                assertTrue(
                        reason.endsWith("."), "declare " + table + " with liveTable, and say why backups may omit it");
                page.row("`" + table + "`", reason);
            }
        }
        page.verify();
    }

    @Test
    void metrics() throws IOException {
        GeneratedPage page = new GeneratedPage("metrics.md", "Metrics", """
                Each node serves its own metrics at `/metrics` on its HTTPS port, in the Prometheus text format. Counters have the suffix
                `_total`, and `web_contents` has the suffix `_bytes`. A metric may be absent while its service is disabled, or until it is first incremented.
                The metrics that end in `_duration` are histograms in seconds. The node also serves Micrometer's standard `jvm_memory_*`, `jvm_buffer_*`,
                `process_start_time_seconds` and `process_uptime_seconds`.
                """);
        page.row("Metric", "Meaning");
        new MetricDescriptions(Capabilities.metrics())
                .all()
                .forEach((name, help) -> page.row("`" + name.replaceAll("[.-]", "_") + "`", help));
        page.verify();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theDescribedMetersAreThoseThatTheCodeRegisters() throws IOException {
        Pattern registration = Pattern.compile(
                "(?:\\b(?:counter|gauge|count|timer)\\(|(?:Gauge|Counter)\\.builder\\(|_METER =)\\s*\"((?!trestle)[a-z]+\\.[a-z.-]+)\"");
        Set<String> registered = new TreeSet<>();
        for (Path file : Repository.javaFiles("src/main")) {
            if (!file.startsWith(Repository.file("deploy"))) {
                registration.matcher(Files.readString(file)).results().forEach(name -> registered.add(name.group(1)));
            }
        }
        EnumSet.complementOf(EnumSet.of(RelayCounters.Count.ALLOCATIONS_NOW))
                .forEach(count -> registered.add(
                        "turn." + count.name().toLowerCase(Locale.ROOT).replace('_', '-')));
        assertEquals(
                registered, new MetricDescriptions(Capabilities.metrics()).all().keySet());
    }

    @Test
    void prometheusShowsTheDescriptionAsHelp() throws IOException {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        registry.config().meterFilter(new MetricDescriptions(Capabilities.metrics()));
        registry.counter("xmpp.roster.pushes");
        assertEquals(
                "# HELP xmpp_roster_pushes_total Roster pushes sent.",
                registry.scrape().lines().findFirst().orElseThrow());
    }
}
