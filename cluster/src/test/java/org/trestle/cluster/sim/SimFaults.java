package org.trestle.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiFunction;
import org.trestle.cluster.sim.SimNetwork.Fate;

/** Randomly drops, delays or duplicates some kinds of requests or their responses. */
public final class SimFaults implements SimNetwork.Faults {
    private static final String ANY = "any";

    private record Rule(String kind, boolean answer, Fate fate, double chance) {}

    private final Random random;
    private final BiFunction<String, byte[], String> kindOf;
    private final List<Rule> rules = new ArrayList<>();

    /**
     * Chooses one to three faults.
     *
     * @param kinds the message kinds that a fault may target, unless it targets all
     * @param kindOf determines a request's kind from its subject and body
     */
    public SimFaults(Random random, List<String> kinds, BiFunction<String, byte[], String> kindOf) {
        this.random = random;
        this.kindOf = kindOf;
        for (int i = 1 + random.nextInt(3); i > 0; i--) {
            int kind = random.nextInt(kinds.size() + 1);
            boolean answer = random.nextInt(3) != 0;
            Fate fate = switch (random.nextInt(3)) {
                case 0 -> new Fate(0, Duration.ZERO);
                case 1 -> new Fate(2, Duration.ZERO);
                default -> new Fate(1, Duration.ofMillis(random.nextInt(1000)));
            };
            double chance = List.of(0.1, 0.5, 1.0).get(random.nextInt(3));
            rules.add(new Rule(kind == kinds.size() ? ANY : kinds.get(kind), answer, fate, chance));
        }
    }

    @Override
    public Fate of(String subject, byte[] request, boolean answer) {
        String kind = kindOf.apply(subject, request);
        return rules.stream()
                .filter(rule -> rule.answer == answer
                        && (rule.kind.equals(ANY) || rule.kind.equals(kind))
                        && random.nextDouble() < rule.chance)
                .findFirst()
                .map(Rule::fate)
                .orElse(Fate.ORDINARY);
    }

    @Override
    public String toString() {
        return rules.toString();
    }
}
