package org.trestle.net;

import io.netty.handler.ssl.OpenSslServerSessionContext;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import io.netty.handler.ssl.SslContext;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.trestle.base.crypto.Hmac;

/**
 * The keys that protect TLS session tickets (RFC 8446 4.6.1). A node encrypts tickets with its own newest secret, and decrypts
 * those of every secret that it knows, so that a client can resume its TLS session on another node.
 *
 * <p>The secrets exist only in memory. A secret reveals the recorded TLS 1.2 connections whose tickets it encrypted, so it must
 * never reach the log, a snapshot or a backup. Thread-safe.
 *
 * <p>On the port for clients, a ticket is valid only on nodes that present the same certificates for all domains, because tls-server-end-point
 * refers to the certificate of the first connection. If client certificates are accepted, it is valid only on the node that issued it.
 */
public final class TlsTicketKeys {
    /** How often {@link #rotate} must be called. */
    public static final Duration ROTATION_INTERVAL = Duration.ofHours(2);

    /** How long a secret is kept. A ticket is issued when a client connects, and is needed when that connection ends. */
    static final Duration LIFETIME = Duration.ofHours(24);

    private static final int MAX_SECRETS = 256;
    private static final int SECRET_BYTES = 32;

    @SuppressWarnings("ArrayRecordComponent") // The records are never compared.
    private record Secret(byte[] bytes, long expiryNanos) {}

    private record Port(OpenSslSessionContext sessions, Supplier<String> scope) {}

    private final LongSupplier nanos;
    private final SecureRandom random = new SecureRandom();

    private final Object lock = new Object();

    // Guarded by the lock.
    private final List<Port> ports = new ArrayList<>();
    private final List<Secret> others = new ArrayList<>();
    private Secret own;

    public TlsTicketKeys(LongSupplier nanos) {
        this.nanos = nanos;
        this.own = newSecret();
    }

    private Secret newSecret() {
        byte[] bytes = new byte[SECRET_BYTES];
        random.nextBytes(bytes);
        return new Secret(bytes, nanos.getAsLong() + LIFETIME.toNanos());
    }

    /**
     * Makes a server context use these keys, unless it belongs to the JDK, which keeps its own.
     *
     * @param scope a ticket is valid only where this value is the same as where the ticket was issued. Call {@link #refresh} when
     *     the value may have changed.
     */
    public SslContext install(SslContext context, Supplier<String> scope) {
        synchronized (lock) {
            if (context.sessionContext() instanceof OpenSslServerSessionContext sessions) {
                // Netty's session ID context differs between contexts, to keep their sessions apart. The scope does
                // that
                // here.
                if (!sessions.setSessionIdContext("trestle".getBytes(StandardCharsets.US_ASCII))) {
                    throw new IllegalStateException("BoringSSL rejected the session ID context");
                }
                ports.add(new Port(sessions, scope));
                refresh();
            }
            return context;
        }
    }

    /** Replaces the secret with which this node encrypts tickets. */
    public void rotate() {
        synchronized (lock) {
            others.add(own);
            own = newSecret();
            refresh();
        }
    }

    /** Returns all secrets with their remaining lifetimes, for {@link #merge} on another node. */
    public byte[] export() {
        synchronized (lock) {
            long now = nanos.getAsLong();
            ByteBuffer out = ByteBuffer.allocate((1 + others.size()) * (SECRET_BYTES + Long.BYTES));
            all().forEach(secret -> out.put(secret.bytes).putLong(secret.expiryNanos - now));
            return out.array();
        }
    }

    /** Adds the secrets of another node. A secret that is already known keeps its expiry. */
    public void merge(byte[] exported) {
        synchronized (lock) {
            long now = nanos.getAsLong();
            for (ByteBuffer in = ByteBuffer.wrap(exported); in.remaining() >= SECRET_BYTES + Long.BYTES; ) {
                byte[] bytes = new byte[SECRET_BYTES];
                long remaining = Math.min(in.get(bytes).getLong(), LIFETIME.toNanos());
                if (all().stream().noneMatch(known -> Arrays.equals(known.bytes, bytes))) {
                    others.add(new Secret(bytes, now + remaining));
                }
            }
            refresh();
        }
    }

    /** Forgets the expired secrets, and derives the keys of every context from the remaining ones. */
    public void refresh() {
        synchronized (lock) {
            long now = nanos.getAsLong();
            others.removeIf(secret -> secret.expiryNanos - now <= 0);
            others.sort(Comparator.comparingLong(secret -> now - secret.expiryNanos));
            others.subList(Math.min(others.size(), MAX_SECRETS), others.size()).clear();
            for (Port port : ports) {
                String scope = port.scope.get();
                // BoringSSL encrypts with the first key.
                port.sessions.setTicketKeys(
                        all().stream().map(secret -> derive(secret, scope)).toArray(OpenSslSessionTicketKey[]::new));
            }
        }
    }

    private List<Secret> all() {
        List<Secret> all = new ArrayList<>(List.of(own));
        all.addAll(others);
        return all;
    }

    private static OpenSslSessionTicketKey derive(Secret secret, String scope) {
        ByteBuffer derived =
                ByteBuffer.wrap(Hmac.of("HmacSHA384", secret.bytes, scope.getBytes(StandardCharsets.UTF_8)));
        byte[] name = new byte[OpenSslSessionTicketKey.NAME_SIZE];
        byte[] hmacKey = new byte[OpenSslSessionTicketKey.HMAC_KEY_SIZE];
        byte[] aesKey = new byte[OpenSslSessionTicketKey.AES_KEY_SIZE];
        derived.get(name).get(hmacKey).get(aesKey);
        return new OpenSslSessionTicketKey(name, hmacKey, aesKey);
    }
}
