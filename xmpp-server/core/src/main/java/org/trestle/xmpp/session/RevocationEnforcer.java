package org.trestle.xmpp.session;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.auth.accounts.RevocationCause;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.UnboundLogin;

/**
 * Ends this node's sessions and waiting streams when their credential is revoked, their account is deleted or their domain is removed. A
 * session that has no running node misses that event, so the node that takes it over or restores it {@linkplain #reasonToEnd checks the
 * present state}. Thread-safe.
 */
public final class RevocationEnforcer implements AutoCloseable {
    private static final StreamError REMOVED =
            StreamError.of(StreamError.Condition.NOT_AUTHORIZED, "this account was removed");

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Predicate<String> isLocalDomain;
    private final Consumer<Binding> unbind;
    private final CredentialRevocations revocations;
    private final List<ListenerRegistration> subscriptions;

    /** The streams without a session, by account. The limit on connections bounds their number. */
    private final Map<String, Set<WaitingStream>> waiting = new ConcurrentHashMap<>();

    RevocationEnforcer(
            Cluster cluster, Endpoints endpoints, Predicate<String> isLocalDomain, Consumer<Binding> unbind) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.isLocalDomain = isLocalDomain;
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

    Tables tables() {
        return cluster.tables();
    }

    /** Returns the row of an account, or null for an anonymous user. */
    @Nullable
    Row accountRow(String account) {
        return cluster.tables().get(Sessions.ACCOUNTS, account);
    }

    /** Returns why the session with these attributes must not continue, or null if it may. */
    public @Nullable StreamError reasonToEnd(FullJid jid, String session, SessionAttributes attributes) {
        if (SessionLogin.hasAccountEnded(cluster.tables(), jid, attributes)) {
            return REMOVED;
        }
        RevocationCause cause =
                revocations.causeOf(jid.bareJid().toString(), SessionLogin.credentialOf(attributes, jid, session));
        if (cause != null) {
            return loggedOut(cause);
        }
        return isLocalDomain.test(jid.domain()) ? null : domainGone(jid.domain());
    }

    /** Closes the clients' streams of a domain that is no longer served (RFC 6120 4.9.3.6). */
    public void onDomainRemoved(String domain) {
        StreamError error = domainGone(domain);
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ClientSession && endpoint.address().domain().equals(domain)) {
                endpoint.close(error);
            }
        }
    }

    /** The web pages recognize the beginning of this text. */
    private static StreamError loggedOut(RevocationCause cause) {
        return StreamError.of(
                StreamError.Condition.POLICY_VIOLATION, "this device was logged out, because " + cause.description());
    }

    private static StreamError domainGone(String domain) {
        return StreamError.of(StreamError.Condition.HOST_GONE, "the domain " + domain + " is no longer served");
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
            RevocationCause cause = revocations.causeOf(account, credential);
            if (cause != null) {
                end(loggedOut(cause));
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
