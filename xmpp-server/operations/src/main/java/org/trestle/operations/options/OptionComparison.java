package org.trestle.operations.options;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.trestle.operations.options.SharedOption.Source;
import org.trestle.runtime.config.OptionScope;
import org.trestle.runtime.console.DiagnosticFinding;

/** Finds the shared options on which nodes disagree, and the lines that would make them agree. */
final class OptionComparison {
    private OptionComparison() {}

    private record NodeValue(String node, SharedOption option) {}

    /** A node's value, and the other node's value that is proposed in its place. */
    private record Difference(SharedOption own, NodeValue proposed) {}

    /**
     * Returns a warning for each node that differs.
     *
     * @param reports by the names of the nodes. Of two values with equal support, that of the earlier node is proposed
     */
    static List<DiagnosticFinding> findings(Map<String, OptionReport> reports) {
        return findings(reports, node -> true);
    }

    /** Returns the warnings for only some of the nodes. */
    static List<DiagnosticFinding> findings(Map<String, OptionReport> reports, Predicate<String> nodes) {
        Map<String, List<NodeValue>> byOption = new LinkedHashMap<>();
        reports.forEach((node, report) -> report.shared()
                .forEach(option -> byOption.computeIfAbsent(option.name(), first -> new ArrayList<>())
                        .add(new NodeValue(node, option))));
        List<NodeValue> proposed =
                byOption.values().stream().map(OptionComparison::proposed).toList();
        return reports.entrySet().stream()
                .filter(each -> nodes.test(each.getKey()))
                .flatMap(each -> findings(each.getKey(), each.getValue(), proposed).stream())
                .toList();
    }

    /**
     * Chooses the value that all nodes should have. A configured value is preferred to the default even if most nodes lack it,
     * because after a disaster two new machines outnumber the survivor.
     */
    private static NodeValue proposed(List<NodeValue> values) {
        Map<String, Long> support = values.stream()
                .collect(Collectors.groupingBy(each -> each.option().digest(), Collectors.counting()));
        return values.stream()
                .sorted(Comparator.comparing((NodeValue each) -> each.option().source())
                        .thenComparingLong(
                                each -> -support.getOrDefault(each.option().digest(), 0L)))
                .findFirst()
                .orElseThrow();
    }

    private static List<DiagnosticFinding> findings(String node, OptionReport report, List<NodeValue> proposed) {
        List<Difference> differences = proposed.stream()
                .flatMap(other -> report.option(other.option().name())
                        .filter(own -> !own.digest().equals(other.option().digest()))
                        .map(own -> new Difference(own, other)))
                .toList();
        if (differences.isEmpty()) {
            return List.of();
        }
        String others = differences.stream()
                .map(each -> each.proposed().node())
                .distinct()
                .collect(Collectors.joining(" and "));
        String names = differences.stream().map(each -> each.own().name()).collect(Collectors.joining(", "));
        String file = report.file().isEmpty() ? "a configuration file" : "the end of " + report.file();
        return List.of(new DiagnosticFinding(
                DiagnosticFinding.Layer.CLUSTER,
                Set.of(),
                node + " differs from " + others + " in options on which all nodes should agree: " + names,
                "unless the values of " + others + " are wrong, add this to " + file + " on " + node
                        + ", and run \"trestle node restart\" there:\n"
                        + differences.stream().map(OptionComparison::line).collect(Collectors.joining("\n"))));
    }

    /** Returns valid HOCON, so that all lines can be pasted together. */
    private static String line(Difference difference) {
        String other = difference.proposed().node();
        SharedOption option = difference.proposed().option();
        if (option.shown().isEmpty()) {
            return "# " + option.name() + ": copy this option from " + other + "; its value is not shown";
        }
        String line = option.name() + " = " + option.shown();
        if (option.namesFile()) {
            String state = switch (difference.own().source()) {
                case CONFIGURED -> ", because its content differs";
                case UNREADABLE_FILE -> ", because this node cannot read its own";
                case DEFAULT -> "";
            };
            return line + "  # and copy that file from " + other + state;
        }
        if (option.scope() != OptionScope.SET_ON_ALL || option.source() == Source.DEFAULT) {
            return line;
        }
        // Pasting another node's name would redirect its clients to the wrong node.
        return option.name().startsWith("trestle.node.")
                ? "# " + option.name() + ": set this node's own value; " + other + " has " + option.shown()
                : line;
    }
}
