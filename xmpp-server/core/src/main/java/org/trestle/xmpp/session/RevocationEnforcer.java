package org.trestle.xmpp.session;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.UnboundLogin;

/**
 * Ends this node's sessions and waiting streams when their credential is revoked or their account is deleted. A session
 * that has no node at that moment is checked when it is restored. Thread-safe.
 */
public final class RevocationEnforcer implements AutoCloseable {
    static final StreamError LOGGED_OUT = StreamError.of(
            StreamError.Condition.POLICY_VIOLATION,
            "this device was logged out, the password was changed, or the account was disabled");

    private static final StreamError REMOVED =
            StreamError.of(StreamError.Condition.NOT_AUTHORIZED, "this account was removed");

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Consumer<Binding> unbind;
    private final CredentialRevocations revocations;
    private final List<ListenerRegistration> subscriptions;

    /** The streams without a session, by account. The limit on connections bounds their number. */
    private final Map<String, Set<WaitingStream>> waiting = new ConcurrentHashMap<>();

    RevocationEnforcer(Cluster cluster, Endpoints endpoints, Consumer<Binding> unbind) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.unbind = unbind;
        this.revocations = new CredentialRevocations(cluster.tables());
        this.subscriptions = List.of(
                revocations.watch(this::onRevoked), cluster.tables().watch(Sessions.ACCOUNTS, (before, after) -> {
                    if (before != null && AccountIdentity.hasEnded(before, after)) {
                        onDeleted(before.key());
                    }
                }));
    }

    CredentialRevocations revocations() {
        return revocations;
    }

    /** Returns the row of an account, or null for an anonymous user. */
    @Nullable
    Row accountRow(String account) {
        return cluster.tables().get(Sessions.ACCOUNTS, account);
    }

    /** Issues the credential of a stream that has authenticated, and runs {@code revoked} if it is revoked. */
    public UnboundLogin login(BareJid account, String device, String devicePassword, Runnable revoked) {
        String jid = account.toString();
        WaitingStream stream = new WaitingStream(jid, revocations.issue(jid, device, devicePassword), revoked);
        waiting.compute(jid, (same, streams) -> {
            Set<WaitingStream> all = streams == null ? ConcurrentHashMap.newKeySet() : streams;
            all.add(stream);
            return all;
        });
        stream.check(); // A revocation may have been applied before the stream was registered.
        return stream;
    }

    // Both listeners visit the waiting streams first. A stream that stops waiting meanwhile is in the directory by
    // then.

    private void onRevoked(String account) {
        waiting.getOrDefault(account, Set.of()).forEach(WaitingStream::check);
        for (Binding binding : cluster.directory().bindings(account)) {
            if (endpoints.get(binding.session()) instanceof ClientSession session) {
                session.onLoop(session.login()::endIfRevoked);
            }
        }
    }

    private void onDeleted(String account) {
        waiting.getOrDefault(account, Set.of()).forEach(stream -> stream.end(REMOVED));
        for (Binding binding : cluster.directory().bindings(account)) {
            if (endpoints.get(binding.session()) instanceof ClientSession session) {
                session.close(REMOVED);
            } else if (binding.waiting() && binding.node().equals(cluster.self())) {
                // The deleted account's session awaits takeover by this node. Remove its directory entry, so that it is
                // not taken over later and its queued stanzas cannot reach a new account with the same name.
                unbind.accept(binding);
            }
        }
    }

    @Override
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
    }

    private final class WaitingStream implements UnboundLogin {
        private final String account;
        private final LoginCredential credential;
        private final Runnable revoked;
        private volatile @Nullable StreamError revocation;

        WaitingStream(String account, LoginCredential credential, Runnable revoked) {
            this.account = account;
            this.credential = credential;
            this.revoked = revoked;
        }

        void check() {
            if (revocations.isRevoked(account, credential)) {
                end(LOGGED_OUT);
            }
        }

        void end(StreamError error) {
            revocation = error;
            revoked.run();
        }

        @Override
        public LoginCredential credential() {
            return credential;
        }

        @Override
        public @Nullable StreamError revocation() {
            return revocation;
        }

        @Override
        public void close() {
            waiting.computeIfPresent(account, (same, streams) -> {
                streams.remove(this);
                return streams.isEmpty() ? null : streams;
            });
        }
    }
}
