package org.trestle.node.manual;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.node.console.Verb;
import org.trestle.node.shell.ConsoleClient;

/** The manual pages: trestle(1), xmpp(1) and trestle.conf(5). */
public final class Manual {
    public static final List<String> PAGES = List.of("trestle", "trestle.conf", "xmpp");

    private static final Pattern COLUMNS = Pattern.compile("(.*\\S) {2,}(\\S.*)");

    private final List<Verb<?>> verbs;

    public Manual(List<Verb<?>> verbs) {
        this.verbs = List.copyOf(verbs);
    }

    /** The number of the section that a page belongs to. */
    public static int section(String name) {
        return name.endsWith(".conf") ? 5 : 1;
    }

    /** One of {@link #PAGES}, for man(1). */
    public String page(String name) {
        return switch (name) {
            case "trestle" -> trestle();
            case "xmpp" -> xmpp();
            case "trestle.conf" -> configuration();
            default -> throw new IllegalArgumentException(name);
        };
    }

    private String trestle() {
        Roff page = new Roff("trestle", 1, "an XMPP server for conferencing that stays up").section("Synopsis");
        for (String line : ConsoleClient.usage().lines().toList()) {
            Matcher columns = COLUMNS.matcher(line);
            if (columns.matches()) {
                page.entry(List.of(columns.group(1).replaceAll(" +", " ")), columns.group(2));
            }
        }
        page.section("Description")
                .text(
                        "One program runs a node and speaks to one that runs. Three or five nodes form one server. Commands about users, "
                                + "call bridges and the cluster are in xmpp(1); those below are typed behind the program's name, as "
                                + "in \"trestle turn status\". The same commands are known over SSH, at port 2222, to accounts that \"trestle user add\" made.");
        commands(
                page,
                verbs.stream()
                        .map(verb -> verb.path().get(0))
                        .filter(program -> !program.equals("xmpp"))
                        .distinct()
                        .toList());
        return end(page, "xmpp(1), trestle.conf(5)");
    }

    private String xmpp() {
        Roff page = new Roff("xmpp", 1, "users, call bridges, domains and the cluster of a Trestle server")
                .section("Synopsis")
                .text("xmpp [--node DIR] COMMAND");
        commands(page, List.of("xmpp"));
        return end(page, "trestle(1), trestle.conf(5)");
    }

    private void commands(Roff page, List<String> programs) {
        page.section("Commands");
        for (String program : programs) {
            if (programs.size() > 1) {
                page.part(program);
            }
            verbs.stream()
                    .filter(verb -> verb.path().get(0).equals(program))
                    .forEach(verb -> page.entry(List.of(verb.line()), verb.summary()));
        }
    }

    private static String end(Roff page, String also) {
        return page.section("Options")
                .entry(List.of("--node DIR"), "the data directory of the node that is meant")
                .entry(List.of("--json"), "the answer as one JSON object, for programs")
                .entry(List.of("--help"), "what a command takes")
                .entry(List.of("--version"), "the versions of Trestle and of Java")
                .section("Exit status")
                .text("0: done. 1: not done, and the answer says why. 2: with --check, when nobody is served here.")
                .section("Environment")
                .entry(
                        List.of("TRESTLE_NODE"),
                        "the data directory, when --node names none; else it is /var/lib/trestle")
                .section("See also")
                .text(also)
                .page();
    }

    private static String configuration() {
        Roff page = new Roff("trestle.conf", 5, "the configuration of one node of a Trestle server")
                .section("Description")
                .text(
                        "/etc/trestle/trestle.conf, or the file that \"trestle run --config FILE\" names, holds the options that differ from "
                                + "those below, in HOCON: listen.client = 5222, or listen { client = 5222 }, all within trestle { }. What the whole cluster "
                                + "shares is set with xmpp(1), and is in no file.")
                .section("Options");
        for (OptionReference.Item item : OptionReference.read()) {
            if (item instanceof OptionReference.Group group) {
                page.entry(
                        group.options().stream()
                                .map(option -> option.name() + " = " + option.defaultValue())
                                .toList(),
                        group.description());
            } else if (item instanceof OptionReference.Section section) {
                page.part(section.name()).text(section.description());
            }
        }
        return page.section("See also").text("trestle(1), xmpp(1)").page();
    }
}
