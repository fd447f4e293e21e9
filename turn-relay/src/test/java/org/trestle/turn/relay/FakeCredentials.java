package org.trestle.turn.relay;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.PasswordAlgorithm;

/** Credentials backed by a map of users. */
final class FakeCredentials implements RelayCredentials {
    static final String REALM = "trestle.test";

    final Map<String, LookupResult> users = new HashMap<>();
    boolean hashes;

    /** The fallback for names that are not in {@link #users}. */
    @Nullable
    RelayCredentials others;

    /** One password. */
    record Password(String label, String name, String password) implements Key {
        @Override
        public byte @Nullable [] bytes(PasswordAlgorithm algorithm) {
            return LongTermKey.of(algorithm, name, REALM, password);
        }
    }

    FakeCredentials with(String name, String... passwords) {
        List<Key> keys = Arrays.stream(passwords)
                .<Key>map(password -> new Password("key", name, password))
                .toList();
        users.put(name, new KnownUser(name, Principal.component(name), keys, List.of(), Long.MAX_VALUE));
        return this;
    }

    @Override
    public boolean supportsUserHash() {
        return hashes;
    }

    @Override
    public LookupResult byName(byte[] username) {
        LookupResult user = users.get(new String(username, StandardCharsets.UTF_8));
        if (user != null) {
            return user;
        }
        return others == null ? new UnknownUser(RelayRefusal.UNKNOWN_USER, "", List.of()) : others.byName(username);
    }

    @Override
    public String mismatch(String username) {
        return others == null ? "" : others.mismatch(username);
    }

    @Override
    public LookupResult byHash(byte[] userHash) {
        for (Map.Entry<String, LookupResult> user : users.entrySet()) {
            if (Arrays.equals(LongTermKey.userHash(user.getKey(), REALM), userHash)) {
                return user.getValue();
            }
        }
        return new UnknownUser(RelayRefusal.UNKNOWN_USER, "", List.of());
    }
}
