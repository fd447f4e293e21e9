package org.trestle.server;

import java.security.SecureRandom;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;

/**
 * Reuses the keys that earlier tests derived from the same password, because PBKDF2 would otherwise take half of the
 * tests' CPU time. One instance never returns the same keys twice, so each password of a cluster has its own salts.
 */
public final class ReusingKeyDerivation extends KeyDerivation {
    private record Use(String password, int number) {}

    private static final Map<Use, ScramKeys> DERIVED = new ConcurrentHashMap<>();

    private final Map<String, Integer> uses = new ConcurrentHashMap<>();

    public ReusingKeyDerivation() {
        super(new SecureRandom(), 1, 100);
    }

    @Override
    public ScramKeys derive(String password) {
        Use use = new Use(password, uses.merge(password, 1, Integer::sum));
        return DERIVED.computeIfAbsent(use, unused -> super.derive(password));
    }
}
