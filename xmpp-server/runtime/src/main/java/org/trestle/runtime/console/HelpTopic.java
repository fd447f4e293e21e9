package org.trestle.runtime.console;

import java.util.List;
import java.util.stream.Stream;

/**
 * A subject of the help on a terminal. Every command but the bare {@code xmpp} belongs to exactly one.
 *
 * @param words the words that select the topic, such as {@code xmpp cluster}
 * @param category the line of the overview that lists the topic
 * @param groups the first words of the topic's commands
 */
public record HelpTopic(String words, String category, String summary, String example, List<String> groups) {
    /** The topics that no command {@linkplain CommandDefinition#introducing introduces}. */
    private static final List<HelpTopic> BUILT_IN = List.of(
            of(
                    "xmpp server",
                    "Server",
                    "Configures the XMPP service.",
                    "xmpp certs server.key server.crt",
                    "enable",
                    "disable",
                    "restart",
                    "reset",
                    "listen",
                    "certs",
                    "max_sessions",
                    "resource_conflict",
                    "drain",
                    "motd",
                    "contact"),
            of(
                    "xmpp domains",
                    "Server",
                    "Sets the domains that the cluster serves.",
                    "xmpp domain example.com",
                    "domain",
                    "multi_domain"),
            of("xmpp cluster", "Server", "Forms the cluster, and changes its members.", "xmpp cluster status --check"),
            of("xmpp clock", "Server", "Checks and repairs the cluster's clock.", "xmpp clock status"),
            of(
                    "xmpp monitoring",
                    "Server",
                    "Shows what the server does, and what is wrong.",
                    "xmpp trace alice@example.com --for 30s",
                    "status",
                    "doctor",
                    "alarms",
                    "sessions",
                    "refusals",
                    "load",
                    "rates",
                    "log",
                    "trace"),
            of(
                    "xmpp callbridge",
                    "Programs",
                    "Admits call bridges, and shows their instances.",
                    "xmpp callbridge add cb1"),
            of("xmpp component", "Programs", "Admits gateways and other components.", "xmpp component add irc"),
            of("xmpp jitsi", "Programs", "Runs Jitsi Meet on this cluster.", "xmpp jitsi enable meet.example.com"),
            of("xmpp federation", "Programs", "Connects to other XMPP servers.", "xmpp federation allow example.org"),
            of("xmpp user", "Accounts", "Manages the accounts of users.", "xmpp user add alice@example.com", "admin"),
            of(
                    "xmpp group",
                    "Accounts",
                    "Gives groups of users shared contacts and rooms.",
                    "xmpp group member add Sales alice bob"),
            of(
                    "xmpp invite",
                    "Accounts",
                    "Lets people create their own accounts.",
                    "xmpp invite add alice --groups Sales",
                    "registration"),
            of(
                    "xmpp anonymous",
                    "Accounts",
                    "Admits users who have no account.",
                    "xmpp anonymous enable guest.example.com",
                    "reach"),
            of("xmpp ldap", "Accounts", "Takes accounts from an LDAP directory.", "xmpp ldap test alice@example.com"),
            of(
                    "xmpp oidc",
                    "Accounts",
                    "Configures single sign-on with OpenID Connect.",
                    "xmpp oidc set --issuer https://id.example.com --client-id trestle"),
            of(
                    "xmpp room",
                    "Messages",
                    "Manages chat rooms and their domains.",
                    "xmpp room create team@conference.example.com --owner alice",
                    "muc"),
            of("xmpp archive", "Messages", "Controls whether messages are archived.", "xmpp archive on"),
            of(
                    "xmpp pubsub",
                    "Messages",
                    "Lists and deletes publish-subscribe nodes.",
                    "xmpp pubsub list alice@example.com"),
            of(
                    "xmpp spam",
                    "Messages",
                    "Handles spam reports and messages from strangers.",
                    "xmpp spam list --limit 20"),
            of(
                    "xmpp store",
                    "Data",
                    "Manages the storage of archives and profiles.",
                    "xmpp store limits --retention 90"),
            of("xmpp upload", "Data", "Manages uploads and file transfers.", "xmpp upload limits --days 30", "socks"),
            of(
                    "xmpp migration",
                    "Data",
                    "Moves accounts from or to another server.",
                    "xmpp import users.xml --dry-run",
                    "import",
                    "export"),
            of("node", "Cluster", "Prepares this node for maintenance.", "trestle node drain --wait"),
            of("site", "Cluster", "Manages a cluster that spans several sites.", "trestle site drain east --wait"),
            of(
                    "settings",
                    "Cluster",
                    "Keeps the cluster's settings in one file.",
                    "trestle settings diff settings.conf"),
            of(
                    "backup",
                    "Cluster",
                    "Backs up and restores the cluster.",
                    "trestle backup schedule set /var/backups/trestle --at 03:00 --keep 14"),
            of("connector", "Calls", "Keeps call bridges connected when a node fails.", "trestle connector init cb1"),
            of("bridge", "Calls", "Sets up the call bridge that hosts spaces.", "trestle bridge init"),
            of("space", "Calls", "Manages the spaces in which people meet.", "trestle space add Planning"),
            of("call", "Calls", "Shows and controls calls, and their history.", "trestle call show Planning"),
            of("turn", "Network", "Configures the TURN relay.", "trestle turn public-ip 203.0.113.10"),
            of("edge", "Network", "Manages the edges in the DMZ.", "trestle edge status --check"),
            of("pki", "Network", "Manages keys and certificates.", "trestle pki csr server CN:example.com"),
            of("dns", "Network", "Checks DNS records, and configures the resolver.", "trestle dns expected"),
            of("probe", "Network", "Tests a connection step by step.", "trestle probe callbridge cb1"),
            of(
                    "user",
                    "Operators",
                    "Manages the accounts for the web console, the API and SSH.",
                    "trestle user add kim admin"),
            of("api", "Operators", "Configures the HTTP API.", "trestle api status"),
            of(
                    "syslog",
                    "Operators",
                    "Shows the node's log, and sends it to syslog servers.",
                    "trestle syslog tail 50"),
            of("support", "Operators", "Collects diagnostics from all nodes.", "trestle support bundle"));

    /** @param more the second words of further {@code xmpp} commands that belong to the topic */
    public static HelpTopic of(String words, String category, String summary, String example, String... more) {
        return new HelpTopic(
                words,
                category,
                summary,
                example,
                Stream.concat(Stream.of(words), Stream.of(more).map(word -> "xmpp " + word))
                        .toList());
    }

    /** Returns all topics of a program with these commands. */
    public static List<HelpTopic> all(List<ConsoleCommand<?>> commands) {
        return Stream.concat(
                        BUILT_IN.stream(), commands.stream().flatMap(command -> Stream.ofNullable(command.topic())))
                .toList();
    }

    public boolean contains(ConsoleCommand<?> command) {
        return groups.stream().anyMatch(group -> (command.words() + " ").startsWith(group + " "));
    }
}
