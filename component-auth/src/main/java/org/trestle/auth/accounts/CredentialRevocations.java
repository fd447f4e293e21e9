package org.trestle.auth.accounts;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;

/**
 * Decides whether a {@link LoginCredential} is still valid, and revokes credentials. A revocation is one replicated
 * change that also deletes the affected FAST tokens. It does not need to find anything else that was derived from a
 * login, because each holder of a credential checks it here. Reads are local and lock-free. Thread-safe.
 */
public final class CredentialRevocations {
    private static final String TABLE = Accounts.DATA_TABLE_PREFIX + "revocations";

    private final Tables tables;

    public CredentialRevocations(Tables tables) {
        this.tables = tables;
    }

    /**
     * Returns the credential of a new login. The caller must afterwards confirm that the client's password or token is
     * still current, because the credential is not affected by revocations that precede this call.
     */
    public LoginCredential issue(String jid, String device) {
        return issue(jid, device, "");
    }

    /** Like {@link #issue(String, String)}, for a login that also ends with a device password unless that ID is empty. */
    public LoginCredential issue(String jid, String device, String devicePassword) {
        return new LoginCredential(
                Long.toHexString(ThreadLocalRandom.current().nextLong()),
                device,
                RevocationRecord.decode(tables.get(TABLE, jid)).generation(),
                devicePassword);
    }

    /** Returns whether the credential or its device password was revoked, or its account is disabled or suspended. */
    public boolean isRevoked(String jid, LoginCredential credential) {
        return causeOf(jid, credential) != null;
    }

    /** Returns why the credential {@linkplain #isRevoked is revoked}, or null if it is valid. */
    public @Nullable RevocationCause causeOf(String jid, LoginCredential credential) {
        AccountStatus status = AccountStatus.decode(tables.get(AccountStatus.TABLE, jid));
        if (status.isDisabledOrSuspended()) {
            return status.disabled() ? RevocationCause.DISABLED : RevocationCause.SUSPENDED;
        }
        RevocationCause cause = RevocationRecord.decode(tables.get(TABLE, jid)).causeFor(credential);
        String password = credential.devicePassword();
        return cause == null
                        && !password.isEmpty()
                        && tables.get(DevicePasswordStore.TABLE, DevicePasswordStore.key(jid, password)) == null
                ? RevocationCause.DEVICE_PASSWORD_ENDED
                : cause;
    }

    /** Returns whether the account is disabled or suspended, for a grant that depends on the account and not on one login. */
    public boolean isBarred(String jid) {
        return AccountStatus.decode(tables.get(AccountStatus.TABLE, jid)).isDisabledOrSuspended();
    }

    /** Like {@link #isRevoked}, for a holder that does not end by itself when the account is deleted. */
    public boolean isRevokedOrDeleted(String jid, LoginCredential credential) {
        return tables.get(ReplicatedAccountStore.TABLE, jid) == null || isRevoked(jid, credential);
    }

    /**
     * Returns a text that identifies a login and its account, for a holder that is not stored on the server, such as a TURN
     * username. The text is not secret. It is empty if there is no such account, as for an anonymous user.
     */
    public String reference(String jid, LoginCredential credential) {
        Row account = tables.get(ReplicatedAccountStore.TABLE, jid);
        return account == null ? "" : Long.toHexString(AccountIdentity.of(account)) + ":" + credential.encode();
    }

    /** Returns whether the source has ended since the credential was issued. Check {@link #isRevoked} as well. */
    public boolean hasEnded(String jid, GrantSource source, LoginCredential credential) {
        return credential.generation() < endOf(jid, source);
    }

    /** Returns the generation that began when the source last ended, or 0. */
    public long endOf(String jid, GrantSource source) {
        return RevocationRecord.decode(tables.get(TABLE, jid)).endOf(source);
    }

    /** Returns whether the account has ever lost the role of an administrator. */
    public boolean wasDemoted(String jid) {
        return hasEnded(jid, GrantSource.ADMIN_ROLE, LoginCredential.UNRECORDED);
    }

    /** Ends the grants that come from this source, and no login. */
    public CompletionStage<Void> end(String jid, GrantSource source) {
        return revoke(jid, List.of(source.key));
    }

    /** Adds the end of a source to a change that has no other revocation for the account. */
    Change.Builder end(Change.Builder change, String jid, GrantSource source) {
        return change.add(revocation(jid, List.of(source.key)));
    }

    /**
     * Like {@link #isRevokedOrDeleted}, for a {@link #reference} whose holder also ends with these sources. A malformed
     * reference counts as revoked.
     */
    public boolean isReferenceRevoked(String jid, String reference, GrantSource... sources) {
        String identity = Long.toHexString(AccountIdentity.of(tables, jid)) + ":";
        if (!reference.startsWith(identity)) {
            return true;
        }
        try {
            LoginCredential credential = LoginCredential.decode(reference.substring(identity.length()));
            return isRevokedOrDeleted(jid, credential)
                    || Stream.of(sources).anyMatch(source -> hasEnded(jid, source, credential));
        } catch (IllegalArgumentException malformed) {
            return true;
        }
    }

    /** Returns a number that grows whenever all credentials of the account are revoked together. It starts at 0. */
    public long minGeneration(String jid) {
        return RevocationRecord.decode(tables.get(TABLE, jid)).minGeneration();
    }

    /**
     * Passes the bare JID of each account whose credentials may have been revoked to the listener, on the apply thread.
     * The listener must not block.
     */
    public ListenerRegistration watch(Consumer<String> listener) {
        List<ListenerRegistration> all = Stream.of(TABLE, AccountStatus.TABLE)
                .map(table -> tables.watch(table, (before, after) -> {
                    if (after != null) {
                        listener.accept(after.key());
                    }
                }))
                .toList();
        ListenerRegistration passwords = tables.watch(DevicePasswordStore.TABLE, (before, after) -> {
            if (before != null && after == null) {
                listener.accept(DevicePasswordStore.account(before));
            }
        });
        return () -> {
            all.forEach(ListenerRegistration::close);
            passwords.close();
        };
    }

    /** Revokes the credentials of these devices, or of all devices if {@code devices} is null. */
    public CompletionStage<Void> revoke(String jid, @Nullable Collection<String> devices) {
        return OptimisticUpdate.commit(
                        tables::commit,
                        () -> new Plan<>(revocation(jid, devices), true),
                        () -> new AccountException(
                                ErrorCategory.BUSY, "the logins of " + jid + " keep changing; try again"))
                .thenCompose(revoked ->
                        tables.awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS).exceptionally(lost -> null));
    }

    private Change revocation(String jid, @Nullable Collection<String> devices) {
        Change.Builder change = Change.of();
        if (devices == null) {
            revokeAll(change, jid);
        } else {
            Row row = tables.get(TABLE, jid);
            write(change, jid, row, RevocationRecord.decode(row).withDevices(devices));
            devices.forEach(device -> FastTokenStore.revoke(change, jid, device));
        }
        return change.build();
    }

    /** Adds the revocation of all credentials, FAST tokens and browser sessions of an account to a change. */
    Change.Builder revokeAll(Change.Builder change, String jid) {
        return revokeAll(change, jid, record -> record.withAllExcept(""));
    }

    /** Like {@link #revokeAll}, for a change that sets a new password. */
    Change.Builder revokeForNewPassword(Change.Builder change, String jid) {
        return revokeAll(change, jid, record -> record.withNewPassword(""));
    }

    private Change.Builder revokeAll(Change.Builder change, String jid, UnaryOperator<RevocationRecord> revocation) {
        Row row = tables.get(TABLE, jid);
        write(change, jid, row, revocation.apply(RevocationRecord.decode(row)));
        DevicePasswordStore.revokeExpiring(change, tables, jid);
        return FastTokenStore.revokeAll(change, tables, jid);
    }

    /**
     * Like {@link #revokeForNewPassword}, but keeps the login {@code requester} valid. Returns null if that login is already
     * revoked. If it is revoked before the change is applied, the change is rejected.
     */
    Change.@Nullable Builder revokeOthers(Change.Builder change, String jid, LoginCredential requester) {
        Row row = tables.get(TABLE, jid);
        if (isRevoked(jid, requester)) {
            return null;
        }
        write(change, jid, row, RevocationRecord.decode(row).withNewPassword(requester.login()));
        return FastTokenStore.revokeAll(change, tables, jid);
    }

    private static void write(Change.Builder change, String jid, @Nullable Row before, RevocationRecord after) {
        change.put(TABLE, jid, after.encode(), before == null ? Change.ABSENT : before.version());
    }
}
