package org.trestle.deploy.bench.paired;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The ratio of two costs that were measured in the same slices of time. Its confidence interval comes from a bootstrap that
 * draws first rounds and then their slices, because the slices of one round share their processes.
 */
final class PairedRatio {
    private static final int RESAMPLES = 2000;

    private final Map<Integer, List<Slice>> byRound = new TreeMap<>();

    private record Slice(double cost, double baseline) {}

    /** A ratio with its 95 % confidence interval. */
    record Estimate(double ratio, double low, double high) {}

    void add(int round, double cost, double baseline) {
        byRound.computeIfAbsent(round, absent -> new ArrayList<>()).add(new Slice(cost, baseline));
    }

    double meanBaseline() {
        return slices().stream().mapToDouble(Slice::baseline).average().orElseThrow();
    }

    Estimate estimate() {
        SplittableRandom random = new SplittableRandom(1);
        List<List<Slice>> rounds = List.copyOf(byRound.values());
        double[] ratios = new double[RESAMPLES];
        Arrays.setAll(
                ratios,
                i -> ratioOf(draw(rounds, random)
                        .flatMap(round -> draw(round, random))
                        .toList()));
        Arrays.sort(ratios);
        int tail = RESAMPLES / 40;
        return new Estimate(ratioOf(slices()), ratios[tail], ratios[RESAMPLES - 1 - tail]);
    }

    private List<Slice> slices() {
        return byRound.values().stream().flatMap(List::stream).toList();
    }

    private static <T> Stream<T> draw(List<T> from, SplittableRandom random) {
        return random.ints(from.size(), 0, from.size()).mapToObj(from::get);
    }

    private static double ratioOf(List<Slice> slices) {
        return slices.stream().mapToDouble(Slice::cost).sum()
                / slices.stream().mapToDouble(Slice::baseline).sum();
    }
}
