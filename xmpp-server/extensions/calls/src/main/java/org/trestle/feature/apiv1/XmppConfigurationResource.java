package org.trestle.feature.apiv1;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.Secret;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.config.DomainName;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleTransaction;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The {@code system/configuration/xmpp} resource. In Cisco Meeting Server, it tells a call bridge how to reach its XMPP
 * server. Trestle is that server, so setting a call bridge's name and secret here allows the bridge to connect.
 */
final class XmppConfigurationResource {
    static final String NAME = "xmpp";
    private static final String TABLE = "older-api";
    private static final String UNIQUE_NAME = "uniqueName";
    private static final String DOMAIN = "domain";
    private static final String ADDRESS = "serverAddressOverride";
    private static final String SECRET = "sharedSecret";
    static final List<String> FIELDS = List.of(UNIQUE_NAME, DOMAIN, ADDRESS, SECRET);

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final CallBridges callBridges;

    XmppConfigurationResource(Cluster cluster, ClusterWideSettingsStore settings, CallBridges callBridges) {
        this.cluster = cluster;
        this.settings = settings;
        this.callBridges = callBridges;
    }

    HttpRouteResponse get() {
        return XmlResponses.ok(XmlResponses.of(NAME)
                .child(UNIQUE_NAME, stored(UNIQUE_NAME))
                .child(DOMAIN, domain())
                .child(ADDRESS, stored(ADDRESS)));
    }

    HttpRouteResponse update(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        change(request.form());
        return XmlResponses.done();
    }

    private String stored(String name) {
        Row row = cluster.tables().get(TABLE, name);
        return row == null ? "" : new String(row.value(), StandardCharsets.UTF_8);
    }

    private String domain() {
        String domain = settings.domain();
        return domain == null ? "" : domain;
    }

    /** Validates all fields before it changes anything. */
    private void change(Map<String, String> form) throws ApiV1Exception, ConsoleException {
        for (String name : form.keySet()) {
            if (!FIELDS.contains(name)) {
                throw ApiV1Exception.parameter(name, "unrecognizedParameter", "there is no such field");
            }
        }
        String address = form.getOrDefault(ADDRESS, "");
        if (!address.matches("[\\w.:\\[\\]-]{0,253}")) {
            throw ApiV1Exception.parameter(ADDRESS, "valueInvalid", "the value must be a host name or address");
        }
        if (!form.getOrDefault(UNIQUE_NAME, "").matches("[\\w-]{0,63}")) {
            throw ApiV1Exception.parameter(
                    UNIQUE_NAME, "valueInvalid", "the name of a call bridge must be a single word, such as cb1");
        }
        String fresh = newDomain(form.get(DOMAIN));
        String bridge = form.getOrDefault(UNIQUE_NAME, stored(UNIQUE_NAME));
        Secret secret = secret(form.getOrDefault(SECRET, ""), bridge);
        if (fresh != null) {
            ConsoleTransaction.run(() -> Await.appliedEverywhere(cluster, settings.domain(fresh)));
        }
        if (secret != null) {
            ConsoleTransaction.run(() -> Await.appliedEverywhere(cluster, callBridges.replaceSecret(bridge, secret)));
        }
        Change.Builder change = Change.of();
        for (String name : Set.of(UNIQUE_NAME, ADDRESS)) {
            String value = form.get(name);
            if (value != null && value.isEmpty()) {
                change.delete(TABLE, name);
            } else if (value != null) {
                change.put(TABLE, name, value.getBytes(StandardCharsets.UTF_8));
            }
        }
        Change stored = change.build();
        if (!stored.ops().isEmpty()) {
            Await.appliedEverywhere(cluster, cluster.tables().commit(stored));
        }
    }

    private static @Nullable Secret secret(String text, String bridge) throws ApiV1Exception {
        if (text.isEmpty()) {
            return null;
        }
        if (bridge.isEmpty()) {
            throw ApiV1Exception.parameter(
                    UNIQUE_NAME, "valueMissing", "a secret requires the name of its call bridge");
        }
        try {
            return Secret.of(text);
        } catch (IllegalArgumentException notValid) {
            throw ApiV1Exception.parameter(SECRET, "valueInvalid", String.valueOf(notValid.getMessage()));
        }
    }

    /**
     * Returns the domain to set, or null if it is unchanged. Fails if the server already has a different domain,
     * because replacing it would disconnect all of its users.
     */
    private @Nullable String newDomain(@Nullable String text) throws ApiV1Exception {
        String present = domain();
        if (text == null || text.equalsIgnoreCase(present)) {
            return null;
        }
        if (!present.isEmpty()) {
            throw ApiV1Exception.parameter(
                    DOMAIN,
                    "valueInvalid",
                    "this server's domain is " + present + "; to change it, run \"xmpp domain\" on the console");
        }
        try {
            return DomainName.of(text);
        } catch (IllegalArgumentException notValid) {
            throw ApiV1Exception.parameter(DOMAIN, "valueInvalid", "the value must be a domain, such as example.com");
        }
    }
}
