package org.trestle.auth.scram;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.prep.SaslPrep;

/**
 * Derives keys from passwords (PBKDF2) on its own threads, because each derivation takes a millisecond or more. The
 * queue is bounded. When it is full, the stage fails with {@link RejectedExecutionException} and {@link #refused()} is
 * incremented.
 */
public class KeyDerivation implements AutoCloseable {

    /** The PBKDF2 iteration count for new passwords. */
    public static final int ITERATIONS = 4096;

    /** The default queue capacity. */
    public static final int DEFAULT_QUEUE_CAPACITY = 1024;

    static final int SALT_OCTETS = 16;

    private static final byte[] CLIENT_KEY = "Client Key".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] SERVER_KEY = "Server Key".getBytes(StandardCharsets.US_ASCII);

    private final SecureRandom random;
    private final ExecutorService executor;
    private final LongAdder refused = new LongAdder();

    public KeyDerivation(SecureRandom random, int threads, int queue) {
        this.random = random;

        executor = BoundedExecutors.create("trestle-pbkdf2", threads, queue);
    }

    /** Creates an instance with one thread per processor and the default queue. */
    public static KeyDerivation standard(SecureRandom random) {
        return new KeyDerivation(random, Runtime.getRuntime().availableProcessors(), DEFAULT_QUEUE_CAPACITY);
    }

    /** Derives keys with new salts from a prepared password. */
    public CompletionStage<ScramKeys> keys(String password) {
        return submit(() -> derive(password));
    }

    /**
     * Derives the keys of a password that replaces {@code earlier} ones, with the salts that those share. The salts are new if
     * they were imported with other parameters, or if the password is one of the earlier ones, whose
     * {@linkplain ScramKey#version version} must not become valid again.
     */
    public CompletionStage<ScramKeys> keysAfter(List<ScramKeys> earlier, String password) {
        return earlier.isEmpty() ? keys(password) : submit(() -> deriveAfter(earlier, password));
    }

    /** As {@link #keysAfter}, on the calling thread, which must not be an event loop. */
    public ScramKeys deriveAfter(List<ScramKeys> earlier, String password) {
        boolean keepsSalts = !earlier.isEmpty()
                && earlier.get(0).all().stream()
                        .allMatch(key -> key.iterations() == ITERATIONS && key.salt().length >= SALT_OCTETS)
                && indexOfNow(earlier, password) < 0;
        return keepsSalts ? withAlternateNow(rederive(earlier.get(0), password), password) : derive(password);
    }

    /** Returns the index of the first keys that {@linkplain #matches match}, or -1. All must have the same salts, so this takes as long as one check. */
    CompletionStage<Integer> indexOf(List<ScramKeys> candidates, String password) {
        return submit(() -> indexOfNow(candidates, password));
    }

    /** Checks in constant time whether the keys were derived from any form of this password. */
    public CompletionStage<Boolean> matches(ScramKeys keys, String password) {
        return submit(() -> matchesNow(keys, password));
    }

    /** Checks whether the keys were derived from any of these passwords. */
    public CompletionStage<Boolean> matchesAny(ScramKeys keys, Collection<String> passwords) {
        return submit(() -> passwords.stream().anyMatch(password -> matchesNow(keys, password)));
    }

    /** Derives keys with the salts and iteration counts of {@code model} from a password that SASLprep does not change. */
    public CompletionStage<ScramKeys> keysWithSaltsOf(ScramKeys model, String password) {
        return submit(() -> rederive(model, password));
    }

    /**
     * Finds the device password that equals {@code password}. All of them must have the same salts, so this takes one
     * derivation, like {@link #matches}, however many there are.
     */
    CompletionStage<Optional<DevicePassword>> find(List<DevicePassword> candidates, String password) {
        return submit(() -> {
            byte[] storedKey =
                    rederive(candidates.get(0).keys().sha256(), password).storedKey();
            return candidates.stream()
                    .filter(each -> MessageDigest.isEqual(
                            storedKey, each.keys().sha256().storedKey()))
                    .findFirst();
        });
    }

    /** Returns the number of derivations rejected because the queue was full. */
    public long refused() {
        return refused.sum();
    }

    /** As {@link #keys}, on the calling thread, which must not be an event loop. */
    public ScramKeys derive(String password) {
        ScramKeys keys = new ScramKeys(
                key(ScramHash.SHA_1, password, salt(), ITERATIONS),
                key(ScramHash.SHA_256, password, salt(), ITERATIONS),
                key(ScramHash.SHA_512, password, salt(), ITERATIONS));
        return withAlternateNow(keys, password);
    }

    /**
     * Derives the SCRAM keys that an account lacks: the keys for further hash functions, and the keys for the
     * password's alternate form (with or without SASLprep). The password must match the existing keys. Those stay
     * unchanged, because clients may have cached their salts.
     */
    public CompletionStage<ScramKeys> complete(ScramKeys keys, String password) {
        return submit(() -> withAlternateNow(withAllHashes(keys, password), password));
    }

    /**
     * Returns whether {@link #complete} would add any keys. The caller must already have verified the password against
     * {@code keys}.
     */
    static boolean lacksKeys(ScramKeys keys, String password) {
        return !keys.isComplete() || lacksAlternate(keys, password);
    }

    private static boolean lacksAlternate(ScramKeys keys, String password) {
        return keys.alternate() == null && !SaslPrep.of(password).equals(password);
    }

    private ScramKeys withAllHashes(ScramKeys keys, String password) {
        if (keys.isComplete()) {
            return keys;
        }
        String form = matchesNow(keys.all().get(0), password) ? password : SaslPrep.of(password);
        List<ScramKey> all = new ArrayList<>();
        for (ScramHash hash : ScramHash.values()) {
            ScramKey existing = keys.of(hash);
            all.add(existing == null ? key(hash, form, salt(), ITERATIONS) : existing);
        }
        return ScramKeys.from(all);
    }

    private static ScramKeys withAlternateNow(ScramKeys keys, String password) {
        if (!lacksAlternate(keys, password)) {
            return keys;
        }
        // A password has two forms: as typed, and normalized by SASLprep. The primary keys may match either form, so
        // derive the alternate keys from the form that the primary keys do not match.
        String other = matchesNow(keys.sha1(), password) ? SaslPrep.of(password) : password;
        return keys.withAlternate(rederive(keys, other));
    }

    private static ScramKeys rederive(ScramKeys model, String password) {
        return ScramKeys.from(
                model.all().stream().map(key -> rederive(key, password)).toList());
    }

    private static ScramKey rederive(ScramKey key, String password) {
        return key(key.hash(), password, key.salt(), key.iterations());
    }

    /**
     * Like {@link #matches}, but on the calling thread, which must not be an event loop. The duration does not depend
     * on the result.
     */
    public static boolean matchesNow(ScramKeys keys, String password) {
        return indexOfNow(List.of(keys), password) == 0;
    }

    private static int indexOfNow(List<ScramKeys> candidates, String password) {
        ScramKeys first = candidates.get(0);
        if (first.all().isEmpty()) {
            return -1;
        }
        ScramKey sha256 = first.of(ScramHash.SHA_256);
        ScramKey model = sha256 == null ? first.all().get(0) : sha256;
        List<ScramKey> forms = Stream.of(password, SaslPrep.of(password))
                .distinct()
                .map(form -> rederive(model, form))
                .toList();
        int found = -1;
        for (int i = candidates.size() - 1; i >= 0; i--) {
            for (ScramKey form : forms) {
                boolean fits = contains(candidates.get(i), form);
                boolean fitsOther = contains(candidates.get(i).alternate(), form);
                found = fits || fitsOther ? i : found;
            }
        }
        return found;
    }

    private static boolean contains(@Nullable ScramKeys keys, ScramKey derived) {
        ScramKey stored = keys == null ? null : keys.of(derived.hash());
        return stored != null && MessageDigest.isEqual(stored.storedKey(), derived.storedKey());
    }

    /** Returns whether the key was derived from exactly this password string. */
    public static boolean matchesNow(ScramKey key, String password) {
        return MessageDigest.isEqual(rederive(key, password).storedKey(), key.storedKey());
    }

    /** Returns a hash from which a password is as hard to guess as from its keys. The calling thread must not be an event loop. */
    public static byte[] hashNow(String password, byte[] salt) {
        return key(ScramHash.SHA_256, password, salt, ITERATIONS).storedKey();
    }

    /** Derives a key as in RFC 5802 section 3, on the calling thread. */
    static ScramKey key(ScramHash hash, String password, byte[] salt, int iterations) {
        return fromSaltedPassword(hash, saltedPassword(hash, password, salt, iterations), salt, iterations);
    }

    static ScramKey fromSaltedPassword(ScramHash hash, byte[] salted, byte[] salt, int iterations) {
        byte[] storedKey = hash.hash(hash.hmac(salted, CLIENT_KEY));
        return new ScramKey(hash, salt, iterations, storedKey, hash.hmac(salted, SERVER_KEY));
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }

    private <T> CompletionStage<T> submit(Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, executor);
        } catch (RejectedExecutionException full) {
            refused.increment();
            return CompletableFuture.failedFuture(full);
        }
    }

    private byte[] salt() {
        byte[] salt = new byte[SALT_OCTETS];
        random.nextBytes(salt);
        return salt;
    }

    private static byte[] saltedPassword(ScramHash hash, String password, byte[] salt, int iterations) {
        PBEKeySpec spec = new PBEKeySpec(password.toCharArray(), salt, iterations, hash.octets() * 8);
        try {
            return SecretKeyFactory.getInstance(hash.derivation())
                    .generateSecret(spec)
                    .getEncoded();
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this Java runtime lacks " + hash.derivation(), missing);
        } finally {
            spec.clearPassword();
        }
    }
}
