package org.trestle.operations.backup;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.trestle.base.text.NameLists;

/** Names the holders of access that a backup has and the running cluster has taken away, by kind. */
final class AccessChanges {
    /** The most names that are printed for one kind. The rest are counted. */
    private static final int MAX_LISTED_NAMES = 1_000;

    enum Kind {
        DELETED_USER("deleted users"),
        DISABLED_USER("disabled users"),
        POSSIBLY_DISABLED_USER("deleted users whom an earlier release may have disabled"),
        PASSWORD("old passwords of users"),
        ADMIN_ROLE("former administrators"),
        OPERATOR("deleted operators"),
        OPERATOR_PASSWORD("old passwords of operators"),
        SSH("former SSH access and keys"),
        CALL_BRIDGE("deleted call bridges and old secrets"),
        CALL_BRIDGE_GRANT("former grants of call bridges"),
        GATEWAY("deleted components, old secrets and privileges"),
        TURN_USER("deleted TURN users and old passwords"),
        TURN_KEY("old TURN keys"),
        JITSI_TOKEN("old settings for Jitsi's tokens"),
        DELETED_SPACE("links of deleted spaces"),
        SPACE_LINK("old links and passcodes of spaces"),
        SPACE_ACCESS("former members and access methods of spaces"),
        GROUP_MEMBER("former members of groups"),
        ROOM_AFFILIATION("former affiliations and banned users");

        private final String label;

        Kind(String label) {
            this.label = label;
        }
    }

    private final Map<Kind, Set<String>> names = new EnumMap<>(Kind.class);

    void add(Kind kind, String name) {
        names.computeIfAbsent(kind, first -> new TreeSet<>()).add(name);
    }

    void remove(Kind kind, String name) {
        names.computeIfPresent(kind, (same, all) -> all.remove(name) && all.isEmpty() ? null : all);
    }

    boolean isEmpty() {
        return names.isEmpty();
    }

    /** Returns a text such as {@code disabled users: a@x, b@x; deleted operators: ops}. */
    String describe() {
        return names.entrySet().stream()
                .map(kind -> kind.getKey().label + ": " + list(kind.getValue()))
                .collect(Collectors.joining("; "));
    }

    private static String list(Set<String> names) {
        return NameLists.abbreviate(names, MAX_LISTED_NAMES);
    }
}
