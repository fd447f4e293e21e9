package org.trestle.admin.manual;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.CommandLineClient;

/** Generates the manual pages trestle(1), xmpp(1) and trestle.conf(5). */
public final class Manual {
    public static final List<String> PAGES = List.of("trestle", "trestle.conf", "xmpp");

    private static final Pattern COLUMNS = Pattern.compile("(.*\\S) {2,}(\\S.*)");

    private final List<ConsoleCommand<?>> verbs;

    public Manual(List<ConsoleCommand<?>> verbs) {
        this.verbs = List.copyOf(verbs);
    }

    /** Returns the manual section of a page. */
    public static int section(String name) {
        return name.endsWith(".conf") ? 5 : 1;
    }

    /** Returns the source of one of {@link #PAGES} for man(1). */
    public String page(String name) {
        return switch (name) {
            case "trestle" -> trestle();
            case "xmpp" -> xmpp();
            case "trestle.conf" -> configuration();
            default -> throw new IllegalArgumentException(name);
        };
    }

    private String trestle() {
        RoffWriter page =
                new RoffWriter("trestle", 1, "a highly available XMPP server for conferencing").section("Synopsis");
        for (String line : CommandLineClient.usage().lines().toList()) {
            Matcher columns = COLUMNS.matcher(line);
            if (columns.matches()) {
                page.entry(List.of(columns.group(1).replaceAll(" +", " ")), columns.group(2));
            }
        }
        page.section("Description")
                .text("This program runs a node, and sends commands to a running node. Three or five nodes "
                        + "form a cluster that acts as one server. The commands for users, call bridges and "
                        + "the cluster are described in xmpp(1). The commands below follow the program's name, "
                        + "as in \"trestle turn status\". The same commands are available over SSH on port "
                        + "2222, to accounts created with \"trestle user add\".");
        commands(
                page,
                verbs.stream()
                        .map(command -> command.path().get(0))
                        .filter(program -> !program.equals("xmpp"))
                        .distinct()
                        .toList());
        return end(page, "xmpp(1), trestle.conf(5)");
    }

    private String xmpp() {
        RoffWriter page = new RoffWriter(
                        "xmpp", 1, "manage the users, call bridges, domains and cluster of a Trestle server")
                .section("Synopsis")
                .text("xmpp [--node DIR] COMMAND");
        commands(page, List.of("xmpp"));
        return end(page, "trestle(1), trestle.conf(5)");
    }

    private void commands(RoffWriter page, List<String> programs) {
        page.section("Commands");
        for (String program : programs) {
            if (programs.size() > 1) {
                page.subsection(program);
            }
            verbs.stream()
                    .filter(command -> command.path().get(0).equals(program))
                    .forEach(command -> page.entry(List.of(command.line()), command.summary()));
        }
    }

    private static String end(RoffWriter page, String seeAlso) {
        return page.section("Options")
                .entry(List.of("--node DIR"), "the data directory of the node to contact")
                .entry(List.of("--json"), "prints the result as one JSON object")
                .entry(List.of("--help"), "shows the arguments and options of a command")
                .entry(List.of("--version"), "shows the version and commit of Trestle, and the version of Java")
                .section("Exit status")
                .text("0: success. 1: failure; the output gives the reason. 2: with --check, this node is "
                        + "not serving clients.")
                .section("Environment")
                .entry(
                        List.of("TRESTLE_NODE"),
                        "the data directory if --node is not given; the default is that of the running service, or /var/lib/trestle")
                .section("See also")
                .text(seeAlso)
                .page();
    }

    private static String configuration() {
        RoffWriter page = new RoffWriter("trestle.conf", 5, "the configuration of one node of a Trestle server")
                .section("Description")
                .text("/etc/trestle/trestle.conf, or the file given with \"trestle run --config FILE\", "
                        + "overrides the defaults listed below. The format is HOCON: write listen.client = "
                        + "5222 or listen { client = 5222 }, inside trestle { }. Cluster-wide settings are not "
                        + "in this file; change them with xmpp(1).")
                .section("Options");
        for (OptionReference.Item item : OptionReference.read()) {
            if (item instanceof OptionReference.Group group) {
                page.entry(
                        group.options().stream()
                                .map(option -> option.name() + " = " + option.defaultValue())
                                .toList(),
                        group.description());
            } else if (item instanceof OptionReference.Section section) {
                page.subsection(section.name()).text(section.description());
            }
        }
        return page.section("See also").text("trestle(1), xmpp(1)").page();
    }
}
