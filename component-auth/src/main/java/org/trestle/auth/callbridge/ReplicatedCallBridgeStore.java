package org.trestle.auth.callbridge;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.crypto.Digests;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Stores call bridges in the replicated table {@code callbridges}, which maps a name to its secrets. */
public final class ReplicatedCallBridgeStore implements CallBridges {

    /**
     * The maximum number of call bridges in a cluster. It is bounded because a refused handshake is tested against the
     * secret of every call bridge, to tell the operator whose secret was presented.
     */
    public static final int MAX_CALL_BRIDGES = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicatedCallBridgeStore.class);
    static final String TABLE = "callbridges";
    private static final String GRANTS = "callbridge-grants";
    private static final String HANDOVER = "callbridge-handover";
    private static final String GRACE = "callbridge-grace";
    private static final String POOLS = "callbridge-pools";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The encoding of a call bridge during a rotation. The first one has no room after the secret. */
    private static final VersionedEncoding ROTATING_FORMAT = new VersionedEncoding(2);

    private static final int NAME_LIMIT = 63;
    private static final Pattern NAME = Pattern.compile("[a-z0-9]([a-z0-9_-]*[a-z0-9])?");
    private static final int MAX_ADDRESS_CHARS = 253;

    /** The labels after the first are those of a domain, which may be internationalized. */
    private static final Pattern ADDRESS = Pattern.compile(NAME.pattern() + "(\\.[\\p{L}\\p{M}\\p{N}_-]{1,63})+");

    private static final int SHA1_HEX_DIGITS = 40;

    private final Tables tables;
    private final SecureRandom random;
    private final DeletedAccountTombstones deletedNames;
    private final GatewayStore gateways;

    public ReplicatedCallBridgeStore(Tables tables, SecureRandom random) {
        this(tables, random, new DeletedAccountTombstones(tables));
    }

    /**
     * Creates the store. {@code deletedNames} removes the rights that a deleted call bridge has left behind, such as
     * room affiliations, before its name is used again.
     */
    public ReplicatedCallBridgeStore(Tables tables, SecureRandom random, DeletedAccountTombstones deletedNames) {
        this.deletedNames = deletedNames;
        this.tables = tables;
        this.random = random;
        this.gateways = new GatewayStore(tables, deletedNames);
    }

    @Override
    public GatewayStore gateways() {
        return gateways;
    }

    @Override
    public boolean isComponent(String name) {
        return GatewayStore.isComponent(tables, name);
    }

    @Override
    public HandshakeResult check(String name, String streamId, String digestHex) {
        String requestedName = name.toLowerCase(Locale.ROOT);
        byte[] digest = digest(digestHex);
        Gateway gateway = gateways.find(requestedName);
        CallBridge known = gateway == null ? find(requestedName) : credentialsOf(gateway);
        Secret proved = known == null ? null : provedSecret(known, streamId, digest);
        if (known != null && proved != null) {
            return new HandshakeResult.Accepted(known.name(), proved);
        }
        CallBridge owner = ownerOf(streamId, digest);
        if (known == null) {
            return new HandshakeResult.Unknown(shortened(requestedName), owner == null ? null : owner.name());
        }
        return new HandshakeResult.WrongSecret(
                known.name(),
                known.fingerprint(),
                owner == null ? null : owner.name(),
                owner == null
                        ? null
                        : Objects.requireNonNull(provedSecret(owner, streamId, digest))
                                .fingerprint(),
                gateway != null);
    }

    @Override
    public CompletionStage<CallBridge> add(String name) {
        return write(name, Secret.random(random), false);
    }

    @Override
    public CompletionStage<CallBridge> addSecret(String name, Secret secret) {
        return write(name, secret, true);
    }

    @Override
    public CompletionStage<CallBridge> replaceSecret(String name, Secret secret) {
        String key = name.toLowerCase(Locale.ROOT);
        CallBridge stored = find(key);
        ComponentSecrets only = ComponentSecrets.of(secret);
        if (stored == null || stored.secrets().equals(only)) {
            return addSecret(name, secret);
        }
        return tables.commit(Change.of().put(TABLE, key, encoded(only)).build())
                .thenApply(done -> new CallBridge(key, only));
    }

    @Override
    public @Nullable ComponentSecrets secretsOf(String name) {
        Gateway gateway = gateways.find(name);
        return gateway != null ? gateway.secrets() : secrets(tables.get(TABLE, name.toLowerCase(Locale.ROOT)));
    }

    @Override
    public CompletionStage<Void> changeSecrets(String name, ComponentSecrets expected, ComponentSecrets next) {
        String key = name.toLowerCase(Locale.ROOT);
        Row row = tables.get(TABLE, key);
        CompletionStage<Boolean> isApplied;
        if (row == null) {
            isApplied = gateways.update(key, old -> old.secrets().equals(expected) ? old.withSecrets(next) : old)
                    .thenApply(gateway -> gateway.secrets().equals(next));
        } else if (expected.equals(secrets(row))) {
            isApplied = tables.commit(Change.of()
                            .put(TABLE, key, encoded(next), row.version())
                            .build())
                    .thenApply(Tables.Outcome::applied);
        } else {
            isApplied = CompletableFuture.completedFuture(false);
        }
        return isApplied.thenCompose(applied -> applied
                ? CompletableFuture.<Void>completedFuture(null)
                : failed(ErrorCategory.BUSY, "another command has just changed the secret of " + key + "; try again"));
    }

    @Override
    public CompletionStage<Void> del(String name) {
        String key = name.toLowerCase(Locale.ROOT);
        Row row = tables.get(TABLE, key);
        if (row == null) {
            return missing(name);
        }
        Change change = deletion(tables, row).build();
        return DeletedAccountTombstones.commitDeletion(tables, change, List.of(key))
                .thenCompose(outcome -> outcome.applied()
                        ? CompletableFuture.<Void>completedFuture(null)
                        : failed(
                                ErrorCategory.BUSY,
                                "call bridge " + key + " was changed by somebody else at the same moment; look with: "
                                        + "xmpp callbridge list"));
    }

    /** Returns the writes that delete a call bridge with its settings. */
    static Change.Builder deletion(Tables tables, Row bridge) {
        String name = bridge.key();
        return Change.of()
                .delete(TABLE, name, bridge.version())
                .delete(GRANTS, name)
                .delete(HANDOVER, name)
                .delete(POOLS, name)
                .delete(GRACE, name)
                .add(new BridgeDrains(tables).deletionOf(name));
    }

    @Override
    public CompletionStage<Void> grant(String name, boolean granted) {
        return setFlag(GRANTS, name, granted);
    }

    @Override
    public CompletionStage<Void> setHandover(String name, boolean isEnabled) {
        return setFlag(HANDOVER, name, isEnabled);
    }

    @Override
    public boolean hasHandover(String name) {
        return tables.get(HANDOVER, name) != null && tables.get(TABLE, name) != null;
    }

    @Override
    public CompletionStage<Void> setGracePeriod(String name, @Nullable Duration period) {
        return setRow(GRACE, name, period == null ? null : out -> out.writeLong(period.toSeconds()), Change.of());
    }

    @Override
    public @Nullable Duration gracePeriod(String name) {
        Row row = tables.get(GRACE, name);
        return row == null ? null : FORMAT.read(row.value(), in -> Duration.ofSeconds(in.readLong()));
    }

    @Override
    public CompletionStage<Void> setPool(String name, boolean isPool) {
        // A pool drains its instances, and any other bridge is drained as a whole.
        String key = name.toLowerCase(Locale.ROOT);
        return isPool == isPool(key)
                ? setFlag(POOLS, key, isPool)
                : setFlag(POOLS, key, isPool, Change.of().add(new BridgeDrains(tables).deletionOf(key)));
    }

    @Override
    public boolean isPool(String name) {
        return tables.get(POOLS, name) != null && tables.get(TABLE, name) != null;
    }

    @Override
    public boolean hasPools() {
        return tables.size(POOLS) > 0;
    }

    private CompletionStage<Void> setFlag(String table, String name, boolean isSet) {
        return setFlag(table, name, isSet, Change.of());
    }

    private CompletionStage<Void> setFlag(String table, String name, boolean isSet, Change.Builder change) {
        return setRow(table, name, isSet ? _ -> {} : null, change);
    }

    /** @param value null to delete the row */
    private CompletionStage<Void> setRow(
            String table, String name, VersionedEncoding.@Nullable Writer value, Change.Builder change) {
        String key = name.toLowerCase(Locale.ROOT);
        if (tables.get(TABLE, key) == null) {
            return missing(name);
        }
        return tables.commit((value != null ? change.put(table, key, FORMAT.write(value)) : change.delete(table, key))
                        .build())
                .thenApply(done -> null);
    }

    @Override
    public boolean isGranted(String name) {
        return tables.get(GRANTS, name) != null && tables.get(TABLE, name) != null;
    }

    @Override
    public List<CallBridge> list() {
        List<CallBridge> bridges = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            ComponentSecrets secrets = secrets(row);
            if (secrets != null) {
                bridges.add(new CallBridge(row.key(), secrets));
            }
        }
        return bridges;
    }

    @Override
    public @Nullable CallBridge find(String name) {
        String key = name.toLowerCase(Locale.ROOT);
        ComponentSecrets secrets = secrets(tables.get(TABLE, key));
        return secrets == null ? null : new CallBridge(key, secrets);
    }

    @Override
    public ListenerRegistration onRevoked(Consumer<SecretRevocation> listener) {
        ListenerRegistration ofGateways = gateways.onRevoked(listener);
        ListenerRegistration ofBridges = tables.watch(TABLE, (before, after) -> {
            if (before != null && (after == null || !MessageDigest.isEqual(before.value(), after.value()))) {
                SecretRevocation.report(before.key(), secrets(before), secrets(after), listener);
            }
        });
        return () -> {
            ofBridges.close();
            ofGateways.close();
        };
    }

    @Override
    public ListenerRegistration onAdded(Runnable listener) {
        List<ListenerRegistration> watches = Stream.of(TABLE, GatewayStore.TABLE)
                .map(table -> tables.watch(table, (before, after) -> {
                    if (before == null) {
                        listener.run();
                    }
                }))
                .toList();
        return () -> watches.forEach(ListenerRegistration::close);
    }

    private CompletionStage<CallBridge> write(String name, Secret secret, boolean sameIsFine) {
        String key = name.toLowerCase(Locale.ROOT);
        String problem = nameProblem("call bridge", name);
        if (problem != null) {
            return failed(problem);
        }
        if (!tables.hasFewerRows(TABLE, MAX_CALL_BRIDGES) && tables.get(TABLE, key) == null) {
            return full();
        }
        ComponentSecrets only = ComponentSecrets.of(secret);
        Change.Builder change = Change.of()
                .put(TABLE, key, encoded(only), Change.ABSENT)
                .delete(GatewayStore.TABLE, key, Change.ABSENT);
        return deletedNames
                .commitComponent(change, key)
                .thenCompose(outcome -> outcome.applied()
                        ? CompletableFuture.completedFuture(new CallBridge(key, only))
                        : alreadyThere(key, secret, sameIsFine));
    }

    private CompletionStage<CallBridge> alreadyThere(String key, Secret secret, boolean sameIsFine) {
        if (gateways.exists(key)) {
            return failed(
                    ErrorCategory.CONFLICT,
                    key + " is a component; choose another name, or run \"xmpp component convert " + key
                            + " --to-callbridge\"");
        }
        CallBridge existing = find(key);
        if (existing != null && sameIsFine && existing.secret().equals(secret)) {
            return CompletableFuture.completedFuture(existing);
        }
        return failed(
                ErrorCategory.CONFLICT,
                "call bridge " + key + " exists already"
                        + (sameIsFine ? " with another secret" : ", on all nodes")
                        + "; to change the secret, type: xmpp callbridge set-secret " + key);
    }

    private @Nullable CallBridge ownerOf(String streamId, byte[] digest) {
        CallBridge owner = null;
        List<CallBridge> all = list();
        gateways.list().forEach(gateway -> all.add(credentialsOf(gateway)));
        for (CallBridge bridge : all) { // Test all secrets, so that timing does not reveal which one matched.
            if (provedSecret(bridge, streamId, digest) != null) {
                owner = bridge;
            }
        }
        return owner;
    }

    /** Returns the valid secret from which the digest was made, or null. */
    private static @Nullable Secret provedSecret(CallBridge bridge, String streamId, byte[] digest) {
        Secret proved = null;
        for (Secret secret : bridge.secrets().valid()) {
            if (MessageDigest.isEqual(handshake(streamId, secret), digest)) {
                proved = secret;
            }
        }
        return proved;
    }

    private static CallBridge credentialsOf(Gateway gateway) {
        return new CallBridge(gateway.name(), gateway.secrets());
    }

    static <T> CompletionStage<T> missing(String name) {
        return failed(
                ErrorCategory.MISSING,
                "there is no call bridge named \"" + shortened(name) + "\"; to see them, type: xmpp callbridge list");
    }

    static <T> CompletionStage<T> full() {
        return failed(
                ErrorCategory.CONFLICT,
                "there are " + MAX_CALL_BRIDGES + " call bridges, which is the limit; delete one first");
    }

    /** Returns why a call bridge or a gateway cannot have this name, or null if it can. */
    static @Nullable String nameProblem(String kind, String name) {
        String key = name.toLowerCase(Locale.ROOT);
        if (ComponentAddresses.label(key).length() <= NAME_LIMIT
                && key.length() <= MAX_ADDRESS_CHARS
                && (ComponentAddresses.isFullAddress(key) ? ADDRESS : NAME)
                        .matcher(key)
                        .matches()) {
            return null;
        }
        return "\"" + shortened(name) + "\" cannot be a " + kind + "'s name: use 1 to " + NAME_LIMIT
                + " letters, digits, hyphens and underscores, with a letter or digit at both ends"
                + (ComponentAddresses.isFullAddress(key) ? ", followed by a domain" : "");
    }

    static byte[] encoded(ComponentSecrets secrets) {
        String current = secrets.current().reveal();
        return secrets.old() == null
                ? FORMAT.write(out -> out.write(current.getBytes(StandardCharsets.UTF_8)))
                : ROTATING_FORMAT.write(out -> {
                    out.writeUTF(current);
                    secrets.writeOld(out);
                });
    }

    static @Nullable ComponentSecrets secrets(@Nullable Row row) {
        if (row == null) {
            return null;
        }
        try {
            byte[] value = row.value();
            return value.length > 0 && value[0] == ROTATING_FORMAT.version()
                    ? ROTATING_FORMAT.read(value, in -> ComponentSecrets.read(Secret.of(in.readUTF()), in))
                    : FORMAT.read(
                            value,
                            in -> ComponentSecrets.of(
                                    Secret.of(new String(in.readAllBytes(), StandardCharsets.UTF_8))));
        } catch (UnreadableDataException unreadable) {
            LOG.warn(
                    "{}{}",
                    unreadable.about("call bridge " + row.key()),
                    unreadable.isNewer() ? "" : "; delete the call bridge and add it again");
            return null;
        }
    }

    private static byte[] handshake(String streamId, Secret secret) {
        return Digests.sha1().digest((streamId + secret.reveal()).getBytes(StandardCharsets.UTF_8));
    }

    /** Parses a digest. Returns an empty array, which matches no digest, unless the text has 40 hexadecimal digits. */
    private static byte[] digest(String hex) {
        String text = hex.strip();
        if (text.length() != SHA1_HEX_DIGITS || !text.chars().allMatch(HexFormat::isHexDigit)) {
            return new byte[0];
        }
        return HexFormat.of().parseHex(text);
    }

    static String shortened(String text) {
        String visible = text.length() <= NAME_LIMIT ? text : text.substring(0, NAME_LIMIT) + "...";
        return visible.replaceAll("\\p{C}", "?");
    }

    private static <T> CompletionStage<T> failed(String message) {
        return failed(ErrorCategory.INVALID, message);
    }

    private static <T> CompletionStage<T> failed(ErrorCategory category, String message) {
        return CompletableFuture.failedFuture(new CallBridgeException(category, message));
    }

    /** Returns the name of a call bridge or gateway in its stored form, or throws {@link IllegalArgumentException}. */
    public static String checkedName(String name) {
        String problem = nameProblem("component", name);
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
        return name.toLowerCase(Locale.ROOT);
    }
}
