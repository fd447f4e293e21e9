package org.trestle.xmpp.feature.jitsi.token;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.jspecify.annotations.Nullable;

/**
 * Provides the public keys that verify tokens: either a key that the operator has configured, or keys from a key
 * server, where each file is named after the SHA-256 of the key ID. Unauthenticated clients choose the IDs, so
 * concurrent lookups are limited and failed lookups are cached.
 */
public final class PublicKeyCache {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration KEY_TTL = Duration.ofHours(1);
    private static final Duration MISSING_KEY_TTL = Duration.ofMinutes(1);
    private static final int MAX_CACHED_KEYS = 128;
    private static final int MAX_CONCURRENT_LOOKUPS = 16;
    private static final int MAX_KEY_BYTES = 64 << 10;

    private record CacheEntry(@Nullable PublicKey key, long until) {}

    /**
     * Created on the first lookup, because few nodes use a key server and the client costs a thread and a trust store.
     */
    private static final class Http {
        static final HttpClient CLIENT =
                HttpClient.newBuilder().connectTimeout(TIMEOUT).build();
    }

    private final LongSupplier nanos;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<URI, CacheEntry> cache = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<URI, CacheEntry> eldest) {
            return size() > MAX_CACHED_KEYS;
        }
    };

    public PublicKeyCache(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Parses a public key or a certificate. Returns null if the text is neither. */
    public static @Nullable PublicKey read(String pem) {
        try (PEMParser parser = new PEMParser(new StringReader(pem))) {
            Object found = parser.readObject();
            SubjectPublicKeyInfo key = found instanceof X509CertificateHolder certificate
                    ? certificate.getSubjectPublicKeyInfo()
                    : found instanceof SubjectPublicKeyInfo info ? info : null;
            return key == null ? null : new JcaPEMKeyConverter().getPublicKey(key);
        } catch (IOException | RuntimeException unreadable) {
            return null;
        }
    }

    /** Returns the URL of the key with this ID on a key server. */
    static URI address(String server, String id) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(id.getBytes(StandardCharsets.UTF_8));
            return URI.create(
                    server + (server.endsWith("/") ? "" : "/") + HexFormat.of().formatHex(hash) + ".pem");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", missing);
        }
    }

    /** Completes with null if the key is unavailable. The stage never fails. */
    CompletionStage<@Nullable PublicKey> of(String server, String id) {
        URI address = address(server, id);
        lock.lock();
        try {
            CacheEntry before = cache.get(address);
            if (before != null && before.until - nanos.getAsLong() > 0) {
                return CompletableFuture.completedFuture(before.key);
            }
        } finally {
            lock.unlock();
        }
        if (inFlight.incrementAndGet() > MAX_CONCURRENT_LOOKUPS) {
            inFlight.decrementAndGet();
            return CompletableFuture.completedFuture(null);
        }
        return fetch(address).handle((key, failed) -> {
            inFlight.decrementAndGet();
            remember(address, key);
            return key;
        });
    }

    private void remember(URI address, @Nullable PublicKey key) {
        lock.lock();
        try {
            cache.put(
                    address,
                    new CacheEntry(key, nanos.getAsLong() + (key == null ? MISSING_KEY_TTL : KEY_TTL).toNanos()));
        } finally {
            lock.unlock();
        }
    }

    private CompletionStage<@Nullable PublicKey> fetch(URI address) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        HttpRequest request = HttpRequest.newBuilder(address).timeout(TIMEOUT).build();
        return Http.CLIENT
                .sendAsync(
                        request,
                        HttpResponse.BodyHandlers.ofByteArrayConsumer(part -> part.ifPresent(bytes -> {
                            if (body.size() + bytes.length <= MAX_KEY_BYTES) {
                                body.writeBytes(bytes);
                            }
                        })))
                .thenApply(answer -> answer.statusCode() == 200 ? read(body.toString(StandardCharsets.UTF_8)) : null);
    }
}
