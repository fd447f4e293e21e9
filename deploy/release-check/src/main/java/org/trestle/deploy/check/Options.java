package org.trestle.deploy.check;

import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The command line.
 *
 * @param limit the time after which the check stops, or null if there is none
 * @param stages the requested stages; without any, {@code all} decides
 * @param names the requested jobs have one of these words in their names; without any, the names do not matter
 * @param shard the requested share of the jobs, from 1 to {@code shards}
 */
record Options(
        boolean all,
        boolean reportOnly,
        @Nullable Duration limit,
        int seeds,
        List<String> stages,
        List<String> names,
        int shard,
        int shards) {
    static final String USAGE = """
            usage: .ci/run release-check [OPTION]...
              --all            continues through all other tests, without a time limit unless --minutes sets one
              --minutes N      stops within N minutes; the default is 90
              --seeds N        runs N new seeds of the delivery simulation, and half as many of Raft; the default is 500
              --stages A,B     runs only these stages of .ci/release-plan
              --jobs A,B       runs only the jobs whose names contain one of these words
              --shard I/N      runs only share I of N, for one of several machines
              --report         prints the report for these options, and runs nothing
            The exit status is 0 if everything passed, 1 after a failure, and 3 if something has not run yet.""";

    private static final Duration DEFAULT_LIMIT = Duration.ofMinutes(90);
    private static final int DEFAULT_SEEDS = 500;

    /** @throws IllegalArgumentException with a message for the user */
    static Options parse(List<String> arguments) {
        boolean all = false;
        boolean reportOnly = false;
        Duration limit = null;
        int seeds = DEFAULT_SEEDS;
        List<String> stages = List.of();
        List<String> names = List.of();
        String shard = "1/1";
        for (Iterator<String> words = arguments.iterator(); words.hasNext(); ) {
            String option = words.next();
            switch (option) {
                case "--all" -> all = true;
                case "--report" -> reportOnly = true;
                case "--minutes" ->
                    limit = Duration.ofMinutes(
                            Integer.parseInt(value(option, words, "[1-9]\\d{0,5}", "a positive number")));
                case "--seeds" -> seeds = Integer.parseInt(value(option, words, "\\d{1,6}", "a number"));
                case "--stages" ->
                    stages = List.of(value(option, words, "\\w[\\w,-]*", "names of stages")
                            .split(","));
                case "--jobs" ->
                    names = List.of(value(option, words, "[^,-][^,]*(,[^,]+)*", "parts of the names of jobs")
                            .split(","));
                case "--shard" -> shard = value(option, words, "[1-9]\\d?/[1-9]\\d?", "a share such as 1/4");
                default -> throw new IllegalArgumentException("there is no option \"" + option + "\"");
            }
        }
        int share = Integer.parseInt(shard.split("/")[0]);
        int shards = Integer.parseInt(shard.split("/")[1]);
        if (share > shards) {
            throw new IllegalArgumentException("there is no share " + share + " of " + shards);
        }
        return new Options(
                all, reportOnly, limit == null && !all ? DEFAULT_LIMIT : limit, seeds, stages, names, share, shards);
    }

    private static String value(String option, Iterator<String> words, String pattern, String expected) {
        String value = words.hasNext() ? words.next() : "";
        if (!value.matches(pattern)) {
            throw new IllegalArgumentException(option + " needs " + expected + ", but found \"" + value + "\"");
        }
        return value;
    }

    boolean requests(Job job) {
        boolean inStage = stages.isEmpty() ? all || !job.stage().equals(Plan.REST) : stages.contains(job.stage());
        boolean isNamed = names.isEmpty() || names.stream().anyMatch(job.name()::contains);
        return inStage && isNamed && Math.floorMod(job.name().hashCode(), shards) == shard - 1;
    }
}
