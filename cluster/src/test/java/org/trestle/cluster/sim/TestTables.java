package org.trestle.cluster.sim;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;
import static org.trestle.cluster.api.TableKind.LIVE_STATE;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;

/**
 * The tables that tests write although their module is below that of the capability that declares them, such as those of the
 * accounts. {@code CapabilitiesTest} checks that their kinds agree with the declarations.
 */
public final class TestTables {
    private static final Map<TableKind, List<String>> TABLES = Map.of(
            CONFIGURATION,
                    List.of(
                            "store-limits",
                            "domains",
                            "older-api",
                            "operators",
                            "operators.ssh",
                            "callbridges",
                            "callbridge-grace",
                            "callbridge-grants",
                            "callbridge-handover",
                            "callbridge-pools",
                            "components",
                            ".auth",
                            "users",
                            "of-account.other-form",
                            "of-account.standing",
                            "of-account.oidc-link"),
            DURABLE_STATE,
                    List.of(
                            ".acme",
                            ".deleted-names",
                            ".dismissals",
                            "of-account.revocations",
                            "of-account.offline",
                            "of-account.uploads",
                            "room-events",
                            "of-account.device-passwords",
                            "of-account.guest-bridge",
                            "of-account.guest-request",
                            "bridge-calls",
                            "bridge-placements",
                            "bridge-homes"),
            LIVE_STATE,
                    List.of(
                            "draining",
                            ".restore",
                            "of-account.restoring",
                            "of-room.restoring",
                            "store-database",
                            ".acme-challenges",
                            ".page-sessions",
                            "callbridge-drains",
                            "bridge-call-ids",
                            "bridge-health",
                            "connector-leases",
                            "of-account.fast-tokens",
                            "of-account.replaced-passwords",
                            ".oidc-link-guard",
                            ".old-secret-uses",
                            "archive-senders",
                            "of-account.reserved-addresses"));

    public static final TableCatalog CATALOG = addTo(TableCatalog.CORE);

    private TestTables() {}

    /** Returns a catalog that also has those of these tables that {@code declared} lacks. */
    public static TableCatalog addTo(TableCatalog declared) {
        Map<String, TableKind> missing = new HashMap<>();
        TABLES.forEach((kind, names) -> names.forEach(name -> missing.put(name, kind)));
        missing.keySet().removeAll(declared.names());
        return declared.with(missing);
    }
}
