package org.trestle.auth.callbridge;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Stores the {@link Gateway}s in the replicated table {@code components}. Gateways and call bridges share one name space, but
 * not their table, so that code which lists call bridges never finds a gateway. Stages fail with {@link CallBridgeException}
 * or {@link org.trestle.cluster.api.ClusterUnavailableException}. Thread-safe.
 */
public final class GatewayStore {
    public static final String TABLE = "components";

    /** A refused handshake is tested against every secret, so the number of gateways is bounded. */
    public static final int MAX_GATEWAYS = 200;

    private static final String DOMAINS = "domains";
    private static final Logger LOG = LoggerFactory.getLogger(GatewayStore.class);
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final DeletedAccountTombstones deletedNames;

    GatewayStore(Tables tables, DeletedAccountTombstones deletedNames) {
        this.tables = tables;
        this.deletedNames = deletedNames;
    }

    /** Returns the gateways, ordered by name. */
    public static List<Gateway> list(Tables tables) {
        return tables.rows(TABLE).stream()
                .map(GatewayStore::decode)
                .filter(Objects::nonNull)
                .toList();
    }

    public List<Gateway> list() {
        return list(tables);
    }

    /** Returns whether a gateway has this lower-case name. Cheap enough to be called for every stanza. */
    public boolean exists(String name) {
        return tables.get(TABLE, name) != null;
    }

    public @Nullable Gateway find(String name) {
        return find(tables, name);
    }

    public static @Nullable Gateway find(Tables tables, String name) {
        return decode(tables.get(TABLE, name.toLowerCase(Locale.ROOT)));
    }

    /** Returns whether a gateway or a call bridge has this lower-case name. */
    public static boolean isComponent(Tables tables, String name) {
        return tables.get(TABLE, name) != null || tables.get(ReplicatedCallBridgeStore.TABLE, name) != null;
    }

    /** Applies {@link ComponentAddresses#nameOf} to the components and the domains in these tables. */
    public static @Nullable String componentAt(Tables tables, String address) {
        return ComponentAddresses.nameOf(
                address, name -> isComponent(tables, name), domain -> tables.get(DOMAINS, domain) != null);
    }

    /** Returns the gateway that has this address, or null. */
    public static @Nullable Gateway at(Tables tables, String address) {
        String name = componentAt(tables, address);
        return name == null ? null : find(tables, name);
    }

    /** Adds a gateway without privileges. Fails if a gateway or a call bridge has the name. */
    public CompletionStage<Gateway> add(String name, Secret secret) {
        String key = name.toLowerCase(Locale.ROOT);
        String problem = ReplicatedCallBridgeStore.nameProblem("component", name);
        if (problem != null) {
            return failed(ErrorCategory.INVALID, problem);
        }
        if (!tables.hasFewerRows(TABLE, MAX_GATEWAYS)) {
            return full();
        }
        Gateway gateway = Gateway.of(key, ComponentSecrets.of(secret));
        Change.Builder change = Change.of()
                .put(TABLE, key, encode(gateway), Change.ABSENT)
                .delete(ReplicatedCallBridgeStore.TABLE, key, Change.ABSENT);
        return deletedNames
                .commitComponent(change, key)
                .thenCompose(outcome -> outcome.applied() ? CompletableFuture.completedFuture(gateway) : taken(key));
    }

    private CompletionStage<Gateway> taken(String name) {
        if (tables.get(ReplicatedCallBridgeStore.TABLE, name) != null) {
            return failed(
                    ErrorCategory.CONFLICT,
                    name + " is a call bridge; choose another name, or run \"xmpp component convert " + name + "\"");
        }
        return exists(name)
                ? failed(
                        ErrorCategory.CONFLICT,
                        "component " + name + " exists already; to change its secret, run \"xmpp component set-secret "
                                + name + "\"")
                : changedMeanwhile(name);
    }

    /** Turns a call bridge into a gateway with the same name and secret. It loses the permission to manage users. */
    public CompletionStage<Gateway> convertFromCallBridge(String name) {
        String key = name.toLowerCase(Locale.ROOT);
        Row row = tables.get(ReplicatedCallBridgeStore.TABLE, key);
        ComponentSecrets secrets = ReplicatedCallBridgeStore.secrets(row);
        if (row == null || secrets == null) {
            Gateway converted = find(key);
            return converted != null
                    ? CompletableFuture.completedFuture(converted)
                    : ReplicatedCallBridgeStore.missing(name);
        }
        if (!tables.hasFewerRows(TABLE, MAX_GATEWAYS)) {
            return full();
        }
        Gateway gateway = Gateway.of(key, secrets);
        return commit(
                ReplicatedCallBridgeStore.deletion(tables, row).put(TABLE, key, encode(gateway), Change.ABSENT),
                gateway);
    }

    /** Turns a gateway into a call bridge with the same name and secret, and returns what it was. */
    public CompletionStage<Gateway> convertToCallBridge(String name) {
        Row row = tables.get(TABLE, name.toLowerCase(Locale.ROOT));
        Gateway gateway = decode(row);
        if (row == null || gateway == null) {
            return missing(name);
        }
        if (!tables.hasFewerRows(ReplicatedCallBridgeStore.TABLE, ReplicatedCallBridgeStore.MAX_CALL_BRIDGES)) {
            return ReplicatedCallBridgeStore.full();
        }
        return commit(
                Change.of()
                        .put(
                                ReplicatedCallBridgeStore.TABLE,
                                row.key(),
                                ReplicatedCallBridgeStore.encoded(gateway.secrets()),
                                Change.ABSENT)
                        .delete(TABLE, row.key(), row.version()),
                gateway);
    }

    /** Changes a gateway's settings, and returns the changed gateway. */
    public CompletionStage<Gateway> update(String name, UnaryOperator<Gateway> change) {
        Row row = tables.get(TABLE, name.toLowerCase(Locale.ROOT));
        Gateway before = decode(row);
        if (row == null || before == null) {
            return missing(name);
        }
        Gateway after = change.apply(before);
        return commit(Change.of().put(TABLE, row.key(), encode(after), row.version()), after);
    }

    /** Deletes a gateway, and the rights that name its addresses, such as room affiliations. */
    public CompletionStage<Void> del(String name) {
        Row row = tables.get(TABLE, name.toLowerCase(Locale.ROOT));
        if (row == null) {
            return missing(name);
        }
        Change change = Change.of().delete(TABLE, row.key(), row.version()).build();
        return DeletedAccountTombstones.commitDeletion(tables, change, List.of(row.key()))
                .thenCompose(outcome -> outcome.applied()
                        ? CompletableFuture.<Void>completedFuture(null)
                        : changedMeanwhile(row.key()));
    }

    /** Passes each gateway whose privileges have changed to the listener, which runs on the apply thread and must not block. */
    public ListenerRegistration onPrivilegesChanged(Consumer<Gateway> listener) {
        return tables.watch(TABLE, (before, after) -> {
            Gateway old = decode(before);
            Gateway now = decode(after);
            if (old != null && now != null && !old.privileges().equals(now.privileges())) {
                listener.accept(now);
            }
        });
    }

    /** See {@link CallBridges#onRevoked}. */
    ListenerRegistration onRevoked(Consumer<SecretRevocation> listener) {
        return tables.watch(TABLE, (before, after) -> {
            Gateway old = decode(before);
            Gateway now = decode(after);
            if (old != null) {
                SecretRevocation.report(old.name(), old.secrets(), now == null ? null : now.secrets(), listener);
            }
        });
    }

    private CompletionStage<Gateway> commit(Change.Builder change, Gateway result) {
        return tables.commit(change.build())
                .thenCompose(outcome -> outcome.applied()
                        ? CompletableFuture.completedFuture(result)
                        : changedMeanwhile(result.name()));
    }

    private static byte[] encode(Gateway gateway) {
        return FORMAT.write(out -> {
            out.writeUTF(gateway.secret().reveal());
            out.writeUTF(String.join(" ", gateway.privilegeNames()));
            out.writeBoolean(gateway.federated());
            gateway.secrets().writeOld(out);
        });
    }

    /** Decodes a row. A privilege that this release does not know is not granted. */
    private static @Nullable Gateway decode(@Nullable Row row) {
        if (row == null) {
            return null;
        }
        try {
            return FORMAT.read(row.value(), in -> {
                Secret secret = Secret.of(in.readUTF());
                Set<GatewayPrivilege> privileges = Stream.of(in.readUTF().split(" "))
                        .flatMap(text -> Stream.ofNullable(GatewayPrivilege.of(text)))
                        .collect(Collectors.toSet());
                boolean federated = in.readBoolean();
                return new Gateway(row.key(), ComponentSecrets.read(secret, in), privileges, federated);
            });
        } catch (UnreadableDataException unreadable) {
            LOG.warn("{}", unreadable.about("component " + row.key()));
            return null;
        }
    }

    private <T> CompletionStage<T> missing(String name) {
        String key = name.toLowerCase(Locale.ROOT);
        return failed(
                ErrorCategory.MISSING,
                tables.get(ReplicatedCallBridgeStore.TABLE, key) != null
                        ? key
                                + " is a call bridge; use the \"xmpp callbridge\" commands, or run \"xmpp component convert "
                                + key + "\" first"
                        : "there is no component named \"" + ReplicatedCallBridgeStore.shortened(name)
                                + "\"; \"xmpp component list\" shows the components");
    }

    private static <T> CompletionStage<T> full() {
        return failed(
                ErrorCategory.CONFLICT,
                "there are " + MAX_GATEWAYS + " components, which is the limit; delete one first");
    }

    private static <T> CompletionStage<T> changedMeanwhile(String name) {
        return failed(
                ErrorCategory.BUSY,
                name
                        + " was changed by another command at the same moment; check it with \"xmpp component list\" and try again");
    }

    private static <T> CompletionStage<T> failed(ErrorCategory category, String message) {
        return CompletableFuture.failedFuture(new CallBridgeException(category, message));
    }
}
