package org.trestle.auth.csv;

import static org.trestle.auth.csv.ColumnNames.names;

import com.google.common.collect.ImmutableSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TextDecoder;

/** The columns of a file of accounts that qualify a row's name, its password or its user's right to log in. */
public final class QualifyingColumns {
    static final QualifyingColumns NONE = new QualifyingColumns(CsvRow.invalid(0, ""), Map.of());

    private static final Set<String> YES = Set.of("true", "t", "yes", "y", "1", "x", "ja", "wahr", "oui", "vrai");
    private static final Set<String> NO = Set.of("", "false", "f", "no", "n", "0", "nein", "falsch", "non", "faux");
    private static final Set<String> ACTIVE = Set.of("active", "enabled", "aktiv", "actif");
    private static final Set<String> PLAIN = Set.of("", "0", "null", "\\n", "none", "plain", "plaintext", "cleartext");

    private enum Kind {
        DOMAIN(
                "domain, domain name, host, host name, server, server host, vhost, virtual host, xmpp domain, domäne, domaine"),
        HASH("salt, server key, stored key, iteration count, iterations, hash function, password hash function"),
        ENABLED("enabled, is enabled, account enabled, active, is active, aktiv, actif"),
        BLOCKED("""
                disabled, is disabled, account disabled, suspended, blocked, block sign in, block sign in (yes/no),
                block credential, locked, locked out, inactive, deleted, archived, banned, gesperrt, deaktiviert"""),
        STATUS("status, new status, account status, user status, statut");

        private final ImmutableSet<String> names;

        Kind(String list) {
            names = ImmutableSet.copyOf(names(list));
        }
    }

    private final CsvRow heading;
    private final Map<Integer, Kind> kinds;

    private QualifyingColumns(CsvRow heading, Map<Integer, Kind> kinds) {
        this.heading = heading;
        this.kinds = kinds;
    }

    /** Finds the columns. One without any value says nothing. */
    static QualifyingColumns of(CsvRow heading, CsvTable table) {
        Map<Integer, Kind> kinds = new TreeMap<>();
        table.filledColumns().stream().forEach(column -> {
            String name = ColumnNames.withoutAnnotations(heading.field(column));
            for (Kind kind : Kind.values()) {
                if (kind.names.contains(name)) {
                    kinds.put(column, kind);
                }
            }
        });
        return new QualifyingColumns(heading, kinds);
    }

    boolean contains(int column) {
        return kinds.containsKey(column);
    }

    /** Returns the values of the row's domain columns. */
    public List<String> domains(CsvRow row) {
        List<String> domains = new ArrayList<>();
        kinds.forEach((column, kind) -> {
            if (kind == Kind.DOMAIN) {
                domains.add(TextDecoder.trim(row.field(column)));
            }
        });
        return domains;
    }

    /** Returns why the row must not become an account with its password, or null. A value that is not known counts as a reason. */
    public @Nullable String objection(CsvRow row) {
        for (Map.Entry<Integer, Kind> each : kinds.entrySet()) {
            String value = TextDecoder.trim(row.field(each.getKey())).toLowerCase(Locale.ROOT);
            boolean harmless = switch (each.getValue()) {
                case DOMAIN -> true;
                case HASH -> PLAIN.contains(value);
                case ENABLED -> YES.contains(value) || ACTIVE.contains(value);
                case BLOCKED -> NO.contains(value);
                case STATUS -> value.isEmpty() || ACTIVE.contains(value);
            };
            if (!harmless) {
                return ColumnPolicy.describe(heading, each.getKey())
                        + (each.getValue() == Kind.HASH
                                ? " shows that the password is a hash; the import needs it in plain text"
                                : " does not show that this user may log in; "
                                        + ColumnPolicy.howToIgnore("the column"));
            }
        }
        return null;
    }

    /** Describes a row whose domain columns do not give the domain of its address. */
    public String domainMismatch() {
        int column = kinds.entrySet().stream()
                .filter(each -> each.getValue() == Kind.DOMAIN)
                .findFirst()
                .orElseThrow()
                .getKey();
        return ColumnPolicy.describe(heading, column) + " is empty, or contradicts another field of the line; "
                + ColumnPolicy.howToIgnore("the column");
    }
}
