package org.trestle.runtime.config;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Declares for every option whether the members of a cluster should agree on it. A declaration names an option or a section
 * below {@code trestle}, and the longest name applies.
 */
public enum OptionScope {
    /** The option describes one machine: its name, addresses, ports, certificates or capacity. */
    PER_NODE(
            "data",
            "site",
            "node",
            "listen",
            "tls",
            "clients.plain-on-loopback",
            "cluster.witness",
            "limits.clients",
            "limits.components",
            "limits.console",
            "limits.failed-logins.remembered",
            "turn.listen",
            "turn.port",
            "turn.tls-port",
            "turn.public-port",
            "turn.public-tls-port",
            "turn.icmp",
            "turn.relay-address",
            "turn.public-address",
            "turn.name",
            "turn.relay-ports",
            "turn.tls",
            "turn.quotas.allocations",
            "turn.quotas.bytes",
            "turn.limits.connections",
            "log.level",
            "budgets"),

    /** The option has no effect on a member, because it is only an initial value, or belongs to another program. */
    UNUSED_BY_MEMBERS("domain", "turn.enabled", "turn.users", "turn.keys", "edge", "bridge", "connector"),

    /** Each node may have its own value, but either all nodes need one, or none does. */
    SET_ON_ALL(
            "node.public-name",
            "listen.server",
            "listen.web",
            "listen.ssh",
            "listen.shared",
            "listen.http",
            "cluster.peers",
            "outbound.proxy"),

    /** All nodes should have the same value. */
    EQUAL(
            "acme",
            "components",
            "clients",
            "proxy-protocol",
            "web",
            "limits",
            "cluster",
            "turn",
            "alarms",
            "outbound",
            "doctor",
            "log",
            "rates"),

    /** The option names a file with CA certificates, which should have the same content on all nodes. */
    EQUAL_CERTIFICATES(
            "clients.certificate-authorities", "alarms.mail.bundle", "alarms.webhook.bundle", "outbound.bundle"),

    /** The option names a file with a secret, which should be the same on all nodes. */
    EQUAL_SECRET("cluster.secret-file", "alarms.mail.password-file", "alarms.webhook.secret-file");

    private static final String ROOT = "trestle.";

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    private final List<String> declared;

    OptionScope(String... declared) {
        this.declared = Arrays.stream(declared).map(name -> ROOT + name).toList();
    }

    /** Returns the options and sections that have this scope, unless a longer name has another. */
    public List<String> declared() {
        return declared;
    }

    /** Returns whether the nodes compare such an option. */
    public boolean isShared() {
        return this != PER_NODE && this != UNUSED_BY_MEMBERS;
    }

    /** Returns the scope of an option. It is empty if neither the option nor one of its sections has been declared. */
    public static Optional<OptionScope> of(String option) {
        for (String name = option; name.startsWith(ROOT); name = name.substring(0, name.lastIndexOf('.'))) {
            for (OptionScope scope : values()) {
                if (scope.declared.contains(name)) {
                    return Optional.of(scope);
                }
            }
        }
        return Optional.empty();
    }

    /** Returns whether a witness takes part in the comparison of an option. It uses only the options of the cluster. */
    public static boolean concernsWitness(String option) {
        return option.startsWith(ROOT + "cluster.");
    }
}
