package org.trestle.deploy.check;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Says what has passed, has failed and has not run with the present inputs. */
final class Report {
    static final int PASSED = 0;
    static final int FAILED = 1;
    static final int INCOMPLETE = 3;

    private static final int MAX_NAMES_PER_STAGE = 30;

    private record Row(Job job, boolean isRequested, Optional<Result> result) {
        boolean hasPassed() {
            return result.isPresent() && !hasFailed();
        }

        boolean hasFailed() {
            return result.filter(Result::hasFailed).isPresent();
        }

        boolean isMissing() {
            return isRequested && result.isEmpty();
        }
    }

    private final ResultStore results;
    private final List<Row> rows;
    private final List<String> gaps;

    /** @param gaps the reasons, other than jobs without a result, why the check is incomplete */
    Report(List<Job> jobs, Predicate<Job> requested, ResultStore results, List<String> gaps) {
        this.results = results;
        this.gaps = gaps;
        rows = jobs.stream()
                .map(job -> new Row(job, requested.test(job), results.current(job)))
                .toList();
    }

    int exitStatus() {
        if (count(rows, Row::hasFailed) > 0) {
            return FAILED;
        }
        return count(rows, Row::isMissing) > 0 || !gaps.isEmpty() ? INCOMPLETE : PASSED;
    }

    /** Returns the totals of each stage, and everything that needs attention. */
    List<String> summary() {
        Map<String, List<Row>> stages = rows.stream()
                .collect(Collectors.groupingBy(row -> row.job().stage(), LinkedHashMap::new, Collectors.toList()));
        String columns = "%-10s %7s %7s %8s %8s";
        List<String> lines = new ArrayList<>();
        lines.add(String.format(Locale.ROOT, columns, "stage", "passed", "failed", "not run", "seconds"));
        stages.forEach((stage, own) -> lines.add(String.format(
                Locale.ROOT,
                columns,
                stage,
                count(own, Row::hasPassed),
                count(own, Row::hasFailed),
                count(own, row -> row.result().isEmpty()),
                own.stream()
                                .flatMap(row -> row.result().stream())
                                .mapToLong(result -> result.duration().toMillis())
                                .sum()
                        / 1000)));
        for (Row row : rows) {
            row.result()
                    .ifPresent(result -> result.skips()
                            .forEach(skip -> lines.add("skipped " + row.job().name() + ": " + skip)));
        }
        stages.forEach((stage, own) -> {
            List<String> names = own.stream()
                    .filter(Row::isMissing)
                    .map(row -> row.job().name())
                    .toList();
            if (!names.isEmpty()) {
                int shown = Math.min(names.size(), MAX_NAMES_PER_STAGE);
                lines.add("NOT RUN in " + stage + ": " + String.join(", ", names.subList(0, shown))
                        + (shown < names.size() ? ", and " + (names.size() - shown) + " more" : ""));
            }
        });
        for (Row row : rows) {
            row.result().filter(Result::hasFailed).ifPresent(result -> {
                int more = result.failures().size() - 1;
                lines.add("FAILED " + row.job().name() + ": "
                        + result.failures().get(0) + (more > 0 ? " (and " + more + " more)" : ""));
                lines.add("    log: " + results.log(row.job()));
            });
        }
        lines.addAll(gaps);
        lines.add(verdict());
        return lines;
    }

    /** Returns one line for each job. */
    List<String> details() {
        return rows.stream()
                .map(row -> {
                    Optional<Result> shown = row.result().or(() -> results.latest(row.job()));
                    String outcome = shown.map(result -> (result.hasFailed() ? "FAILED" : "passed") + " in "
                                    + result.duration().toSeconds() + " s at " + result.commit())
                            .orElse("");
                    if (row.result().isEmpty()) {
                        outcome = "not run" + (shown.isPresent() ? "; with other inputs, it " + outcome : "");
                    }
                    return row.job().stage() + "\t" + row.job().name() + "\t" + outcome;
                })
                .toList();
    }

    private String verdict() {
        return switch (exitStatus()) {
            case FAILED -> "The release check has FAILED. A failed job runs again only when its inputs have changed.";
            case INCOMPLETE -> "The release check is INCOMPLETE. The same command continues it.";
            default ->
                count(rows, Row::hasPassed) == rows.size()
                        ? "Everything has passed."
                        : "The requested jobs have passed. \".ci/run release-check --all\" runs the others.";
        };
    }

    private static long count(List<Row> rows, Predicate<Row> condition) {
        return rows.stream().filter(condition).count();
    }
}
