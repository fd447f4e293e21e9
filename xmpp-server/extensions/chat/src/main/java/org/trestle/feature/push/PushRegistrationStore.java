package org.trestle.feature.push;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ResumptionHooks;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.session.DeviceNames;

/** Stores the push registrations of each account in one replicated row, oldest first. Thread-safe. */
final class PushRegistrationStore {
    /**
     * The maximum number of push registrations per account. A further one replaces the oldest, because an uninstalled
     * app does not remove its registration.
     */
    static final int MAX_PER_ACCOUNT = 10;

    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "push";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final CredentialRevocations revocations;
    private final AccountTaskQueue queue = new AccountTaskQueue();
    private final Map<String, BareJid> owners = new ConcurrentHashMap<>();

    PushRegistrationStore(Tables tables) {
        this.tables = tables;
        this.revocations = new CredentialRevocations(tables);
    }

    /** Returns the devices of an account that get notifications, each with the resource that it last used. */
    static Map<String, String> devices(Cluster cluster, BareJid account) {
        Map<String, String> devices = new HashMap<>();
        new PushRegistrationStore(cluster.tables())
                .of(account)
                .forEach(each -> devices.put(each.credential().device(), each.resource()));
        return devices;
    }

    /** Starts watching the table, to maintain the fingerprint index that {@link #owner} uses. */
    ListenerRegistration watch() {
        ListenerRegistration subscription = tables.watch(TABLE, this::index);
        tables.rows(TABLE).forEach(row -> index(null, row));
        return subscription;
    }

    private void index(@Nullable Row before, @Nullable Row after) {
        if (before != null) {
            decode(before).forEach(each -> owners.remove(each.fingerprint(BareJid.of(before.key()))));
        }
        if (after != null) {
            BareJid account = BareJid.of(after.key());
            decode(after).forEach(each -> owners.put(each.fingerprint(account), account));
        }
    }

    /** Returns the account of the registration with this {@linkplain PushRegistration#fingerprint fingerprint}. */
    @Nullable
    BareJid owner(String fingerprint) {
        return owners.get(fingerprint);
    }

    /** Returns the account's registrations whose credential is valid. The next write removes the others from the row. */
    List<PushRegistration> of(BareJid account) {
        return valid(tables.get(TABLE, account.toString()));
    }

    private List<PushRegistration> valid(@Nullable Row row) {
        return row == null
                ? List.of()
                : without(decode(row), each -> revocations.isRevoked(row.key(), each.credential()));
    }

    /**
     * Adds or updates a registration. Nothing is written if the same login repeats it.
     */
    CompletionStage<Void> put(BareJid account, PushRegistration registration, ResumptionHooks session) {
        return update(account, session, before -> {
            if (before.contains(registration)) {
                return before;
            }
            List<PushRegistration> after =
                    without(before, each -> each.isFor(registration.service(), registration.node()));
            after.add(registration);
            return after.subList(Math.max(0, after.size() - MAX_PER_ACCOUNT), after.size());
        });
    }

    /** Removes the registration for a node, or all registrations at the service if the node is null. */
    CompletionStage<Void> remove(
            BareJid account, Jid service, @Nullable String node, @Nullable ResumptionHooks session) {
        return update(account, session, before -> without(before, each -> each.isFor(service, node)));
    }

    private static List<PushRegistration> without(List<PushRegistration> all, Predicate<PushRegistration> unwanted) {
        List<PushRegistration> rest = new ArrayList<>(all);
        rest.removeIf(unwanted);
        return rest;
    }

    private CompletionStage<Void> update(
            BareJid account, @Nullable ResumptionHooks session, UnaryOperator<List<PushRegistration>> edit) {
        return queue.submit(
                account,
                () -> OptimisticUpdate.commit(
                                change -> session == null ? tables.commit(change) : session.commit(tables, change),
                                () -> new Plan<>(change(account.toString(), edit), true),
                                () -> new ClusterUnavailableException(
                                        "other nodes keep changing the account's push registrations"))
                        .thenAccept(updated -> {}));
    }

    private @Nullable Change change(String key, UnaryOperator<List<PushRegistration>> edit) {
        Row row = tables.get(TABLE, key);
        List<PushRegistration> before = valid(row);
        List<PushRegistration> after = edit.apply(before);
        if (after.equals(before)) {
            return null;
        }
        long version = row == null ? Change.ABSENT : row.version();
        return (after.isEmpty()
                        ? Change.of().delete(TABLE, key, version)
                        : Change.of().put(TABLE, key, encode(after), version))
                .build();
    }

    private static byte[] encode(List<PushRegistration> registrations) {
        return FORMAT.write(out -> {
            out.writeByte(registrations.size());
            for (PushRegistration each : registrations) {
                out.writeUTF(each.service().toString());
                out.writeUTF(each.node());
                out.writeUTF(each.options());
                out.writeUTF(each.resource());
            }
            // The credentials come last, because old rows lack them.
            for (PushRegistration each : registrations) {
                out.writeUTF(each.credential().encode());
            }
        });
    }

    private static List<PushRegistration> decode(@Nullable Row row) {
        if (row == null) {
            return List.of();
        }
        return FORMAT.read(row.value(), in -> {
            List<PushRegistration> registrations = new ArrayList<>();
            for (int count = in.readUnsignedByte(); count > 0; count--) {
                registrations.add(new PushRegistration(
                        Jid.of(in.readUTF()), in.readUTF(), in.readUTF(), in.readUTF(), LoginCredential.UNRECORDED));
            }
            for (int i = 0; i < registrations.size(); i++) {
                PushRegistration each = registrations.get(i);
                LoginCredential credential = in.available() > 0
                        ? LoginCredential.decode(in.readUTF())
                        : LoginCredential.UNRECORDED.orDevice(DeviceNames.ofResource(row.key(), each.resource()));
                registrations.set(
                        i,
                        new PushRegistration(each.service(), each.node(), each.options(), each.resource(), credential));
            }
            return registrations;
        });
    }
}
