package org.trestle.feature.federation.policy;

import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.trestle.base.address.IpNetwork;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Reads and changes the federation settings in their replicated table. Thread-safe. */
public final class FederationStore {
    private static final String TABLE = "federation";
    private static final String MODE = "mode";
    private static final String NETWORKS = "networks";
    private static final String EDGE = "edge";
    private static final String RULE = "rule/";
    private static final String AUTHORITY = "ca/";
    private static final String LIMIT = "limit/";

    private final Tables tables;

    public FederationStore(Tables tables) {
        this.tables = tables;
    }

    /** Calls {@code listener} on the thread that applies the log, after each change of the settings. */
    public ListenerRegistration watch(Runnable listener) {
        return tables.watch(TABLE, (before, after) -> listener.run());
    }

    /** Reads all settings. */
    public FederationPolicy read() {
        Map<String, DomainRule> rules = new HashMap<>();
        for (Row row : tables.rows(TABLE, RULE)) {
            String domain = row.key().substring(RULE.length());
            rules.put(domain, DomainRule.decode(domain, row.value()));
        }
        Map<String, String> authorities = new TreeMap<>();
        for (Row row : tables.rows(TABLE, AUTHORITY)) {
            authorities.put(row.key().substring(AUTHORITY.length()), text(row.key()));
        }
        Map<FederationLimit, Integer> limits = new EnumMap<>(FederationLimit.class);
        for (FederationLimit limit : FederationLimit.values()) {
            String value = text(LIMIT + limit.label());
            if (!value.isEmpty()) {
                limits.put(limit, Integer.valueOf(value));
            }
        }
        return new FederationPolicy(
                mode(),
                rules,
                text(NETWORKS).lines().map(IpNetwork::of).toList(),
                authorities,
                limits,
                !text(EDGE).isEmpty());
    }

    public FederationMode mode() {
        return Objects.requireNonNullElse(FederationMode.of(text(MODE)), FederationMode.OFF);
    }

    private String text(String key) {
        Row row = tables.get(TABLE, key);
        return row == null ? "" : new String(row.value(), StandardCharsets.UTF_8);
    }

    public CompletionStage<Tables.Outcome> setMode(FederationMode mode) {
        return set(MODE, mode == FederationMode.OFF ? "" : mode.label());
    }

    public CompletionStage<Tables.Outcome> setRule(DomainRule rule) {
        return tables.commit(
                Change.of().put(TABLE, RULE + rule.domain(), rule.encode()).build());
    }

    public CompletionStage<Tables.Outcome> removeRule(String domain) {
        return set(RULE + domain, "");
    }

    public CompletionStage<Tables.Outcome> setNetworks(List<IpNetwork> networks) {
        return set(NETWORKS, networks.stream().map(IpNetwork::text).collect(Collectors.joining("\n")));
    }

    /** Trusts the CAs in a PEM text. An empty text removes the entry. */
    public CompletionStage<Tables.Outcome> setAuthority(String name, String pem) {
        return set(AUTHORITY + name, pem);
    }

    public CompletionStage<Tables.Outcome> setLimit(FederationLimit limit, int value) {
        return set(LIMIT + limit.label(), value == limit.defaultValue() ? "" : Integer.toString(value));
    }

    public CompletionStage<Tables.Outcome> setThroughEdge(boolean on) {
        return set(EDGE, on ? "on" : "");
    }

    private CompletionStage<Tables.Outcome> set(String key, String value) {
        Change.Builder change = value.isEmpty()
                ? Change.of().delete(TABLE, key)
                : Change.of().put(TABLE, key, value.getBytes(StandardCharsets.UTF_8));
        return tables.commit(change.build());
    }
}
