package org.trestle.admin.ssh;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.List;
import org.apache.sshd.common.SshConstants;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.apache.sshd.server.auth.AsyncAuthException;
import org.apache.sshd.server.auth.password.PasswordAuthenticator;
import org.apache.sshd.server.auth.pubkey.PublickeyAuthenticator;
import org.apache.sshd.server.session.ServerSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.xmpp.stream.LoginListener;

/**
 * Authenticates SSH clients. Passwords are verified through SASL PLAIN, which shares its threads, rate limits and login
 * journal with XMPP streams and HTTP.
 */
final class SshAuthenticator implements PasswordAuthenticator, PublickeyAuthenticator {
    private static final Logger log = LoggerFactory.getLogger(SshAuthenticator.class);

    private final SaslMechanisms mechanisms;
    private final SshAccounts callers;
    private final LoginListener journal;

    SshAuthenticator(SaslMechanisms mechanisms, SshAccounts callers, LoginListener journal) {
        this.mechanisms = mechanisms;
        this.callers = callers;
        this.journal = journal;
    }

    @Override
    public boolean authenticate(String name, String password, ServerSession session) {
        InetSocketAddress peer = peer(session);
        if (name.indexOf('@') >= 0) {
            journal.refused(peer, name, "no-account", "only operators can log in with SSH, and XMPP users cannot");
            return false;
        }
        SaslConnectionProperties channel =
                new SaslConnectionProperties(true, false, ChannelBindings.NONE, List.of(), peer.getAddress());
        SaslExchange exchange = mechanisms.start("PLAIN", mechanisms.offer("", channel));
        if (exchange == null) {
            throw new IllegalStateException("PLAIN is not offered on a secured channel");
        }
        AsyncAuthException later = new AsyncAuthException();
        exchange.respond(("\0" + name + "\0" + password).getBytes(StandardCharsets.UTF_8))
                .thenAccept(step -> later.setAuthed(admits(step, session)))
                .exceptionally(gone -> {
                    log.debug("ssh: {} disconnected during password verification", peer, gone);
                    return null;
                });
        throw later;
    }

    private boolean admits(SaslStep step, ServerSession session) {
        InetSocketAddress peer = peer(session);
        if (step instanceof SaslStep.Failure failure) {
            LoginRefusal cause = failure.cause();
            String reason = cause.description().isEmpty() ? failure.text() : cause.description();
            journal.refused(peer, failure.account(), cause.label(), reason + " (SSH)");
            if (failure.last() || cause == LoginRefusal.UNAVAILABLE) {
                disconnect(session, failure.text());
            }
            return false;
        }
        if (!(step instanceof SaslStep.Success success)) {
            return false;
        }
        if (callers.find(success.username()) == null) {
            String remedy = "type \"user ssh enable " + success.username() + "\" on the console of a node";
            journal.refused(peer, success.username(), "no-ssh", "this account may not log in with SSH; " + remedy);
            disconnect(session, "this account may not log in with SSH; " + remedy);
            return false;
        }
        return true;
    }

    /**
     * Authenticates a public key. The library also calls this to test whether a key is acceptable, before the client
     * proves possession of it.
     */
    @Override
    public boolean authenticate(String name, PublicKey key, ServerSession session) {
        Operator operator = callers.find(name);
        return operator != null
                && callers.access().keys(operator.name()).stream()
                        .anyMatch(line -> KeyUtils.compareKeys(key, parse(line)));
    }

    private static @Nullable PublicKey parse(String line) {
        try {
            return PublicKeyEntry.parsePublicKeyEntry(line).resolvePublicKey(null, null, null);
        } catch (IOException | GeneralSecurityException | IllegalArgumentException unknown) {
            return null; // The stored line is malformed, or has a key type that this version does not support.
        }
    }

    private static void disconnect(ServerSession session, String reason) {
        try {
            session.disconnect(SshConstants.SSH2_DISCONNECT_NO_MORE_AUTH_METHODS_AVAILABLE, reason);
        } catch (IOException gone) {
            log.debug("ssh: {}", gone.getMessage());
        }
    }

    static InetSocketAddress peer(ServerSession session) {
        return session.getClientAddress() instanceof InetSocketAddress address ? address : new InetSocketAddress(0);
    }
}
