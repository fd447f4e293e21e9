package org.trestle.deploy.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;

/**
 * Lays out results as a horizontal bar chart, with one group per workload, one bar per server and a separate scale per
 * group. Names and numbers are in columns to the left of the bars, so that target markers never cover them. The chart
 * is narrow and uses a large font, to be readable on a phone.
 */
final class BarChart {
    private static final int WIDTH = 460;
    private static final int MARGIN = 14;
    private static final int CONTENT_WIDTH = WIDTH - 2 * MARGIN;

    private static final int TITLE = 20;
    private static final int HEADING = 15;
    private static final int PLAIN = 14;
    private static final int LONGEST_NAME = 160;
    private static final int COLUMN_GAP = 8;

    private static final int BAR = 15;
    private static final int PITCH = 21;
    private static final int RISE = 2;
    private static final int ABOVE_BARS = 5;
    private static final int GROUP_GAP = 16;
    private static final double LINE = 1.3;

    private final Results results;
    private final List<SvgImage.Shape> shapes = new ArrayList<>();
    private final int numbersEnd;
    private final int barsBegin;
    private final int longest;
    private int y = MARGIN;

    private BarChart(Results results) {
        this.results = results;
        int names = 0;
        int numbers = TextWidth.width("–", PLAIN, false);
        for (String server : results.servers()) {
            names = Math.max(names, TextWidth.width(server, PLAIN, false));
        }
        for (Results.Row row : results.rows()) {
            for (String server : results.servers()) {
                Workload.Sample median = row.median(server);
                String number = median == null ? "" : Results.number(median.value());
                numbers = Math.max(numbers, TextWidth.width(number, PLAIN, false));
            }
        }
        this.numbersEnd = MARGIN + Math.min(names, LONGEST_NAME) + COLUMN_GAP + numbers;
        this.barsBegin = numbersEnd + COLUMN_GAP;
        this.longest = WIDTH - MARGIN - (int) Math.ceil(SvgImage.Stroke.REACH) - barsBegin;
    }

    /** Lays out the complete chart from top to bottom. */
    static SvgImage picture(String title, Results results) {
        BarChart bars = new BarChart(results);
        bars.words(title, TITLE, true);
        bars.legend();
        for (Results.Row row : results.rows()) {
            bars.group(row);
        }
        return new SvgImage(title, WIDTH, bars.y + MARGIN, List.copyOf(bars.shapes));
    }

    private void legend() {
        y += GROUP_GAP / 2;
        for (String server : results.servers()) {
            legend(results.heading(server), new SvgImage.Bar(MARGIN, y, BAR, BAR, color(server)));
        }
        boolean targets = results.rows().stream()
                .flatMap(row -> row.targets().stream().filter(target -> isDrawn(row, target)))
                .findAny()
                .isPresent();
        if (targets) {
            legend("target (maximum)", new SvgImage.Stroke(MARGIN + BAR / 2.0, y - RISE, BAR + 2 * RISE));
        }
        words(
                Results.describeRounds(results.rounds(), false) + "; shorter is better; each group has its own scale.",
                PLAIN,
                false);
    }

    private void legend(String meaning, SvgImage.Shape sample) {
        shapes.add(sample);
        int indent = BAR + COLUMN_GAP;
        int line = 0;
        for (String words : TextWidth.wrap(meaning, PLAIN, false, CONTENT_WIDTH - indent)) {
            shapes.add(new SvgImage.Text(MARGIN + indent, y + line + PLAIN - RISE, PLAIN, false, false, words));
            line += PITCH;
        }
        y += line;
    }

    private void group(Results.Row row) {
        y += GROUP_GAP;
        words(row.title(), HEADING, true);
        words(row.unit() + targets(row), PLAIN, false);
        y += ABOVE_BARS;
        double maxValue = maxValue(row);
        for (String server : results.servers()) {
            if (row.median(server) != null || row.failures().containsKey(server)) {
                bar(row, server, longest / maxValue);
            }
        }
    }

    private void bar(Results.Row row, String server, double scale) {
        int baseline = y + PLAIN - RISE;
        String name = TextWidth.cut(server, PLAIN, false, LONGEST_NAME);
        shapes.add(new SvgImage.Text(MARGIN, baseline, PLAIN, false, false, name));
        Workload.Sample median = row.median(server);
        if (median == null) {
            shapes.add(new SvgImage.Text(numbersEnd, baseline, PLAIN, false, true, "–"));
            shapes.add(new SvgImage.Text(barsBegin, baseline, PLAIN, false, false, "not measured"));
        } else {
            String number = Results.number(median.value());
            shapes.add(new SvgImage.Text(numbersEnd, baseline, PLAIN, false, true, number));
            int width = (int) Math.max(1, Math.round(scale * median.value()));
            shapes.add(new SvgImage.Bar(barsBegin, y, width, BAR, color(server)));
            row.targets().stream()
                    .filter(target -> target.server().equals(server) && isDrawn(row, target))
                    .forEach(target -> shapes.add(new SvgImage.Stroke(
                            barsBegin + scale * target.limit(row).orElse(0), y - RISE, BAR + 2 * RISE)));
        }
        y += PITCH;
    }

    /**
     * Returns the index of the color for a server's bars. The first server gets color 0. Its variants, whose names
     * start with the first server's name, get the similar color 1. Other servers get the remaining colors.
     */
    private int color(String server) {
        List<String> servers = results.servers();
        int position = servers.indexOf(server);
        if (position == 0 || server.startsWith(servers.get(0))) {
            return Math.min(position, 1);
        }
        int otherProducts = (int) servers.subList(0, position).stream()
                .filter(other -> !other.startsWith(servers.get(0)))
                .count();
        return 2 + otherProducts % (SvgImage.COLORS - 2);
    }

    /** Returns the largest value that the group's scale must show. It is never 0. */
    private double maxValue(Results.Row row) {
        double maxValue = 1e-9;
        for (String server : results.servers()) {
            Workload.Sample median = row.median(server);
            maxValue = Math.max(maxValue, median == null ? 0 : median.value());
        }
        for (PerformanceTarget target : row.targets()) {
            maxValue =
                    Math.max(maxValue, isDrawn(row, target) ? target.limit(row).orElse(0) : 0);
        }
        return maxValue;
    }

    private static boolean isDrawn(Results.Row row, PerformanceTarget target) {
        return target.isMet(row).isPresent();
    }

    /** Describes the targets of a row, with the server names if there are several. */
    private static String targets(Results.Row row) {
        StringBuilder words = new StringBuilder();
        List<PerformanceTarget> drawn =
                row.targets().stream().filter(target -> isDrawn(row, target)).toList();
        for (PerformanceTarget target : drawn) {
            OptionalDouble limit = target.limit(row);
            words.append("; ").append(drawn.size() > 1 ? target.server() + " " : "");
            words.append("at most ").append(Results.number(limit.orElse(0)));
            words.append(target.isMet(row).orElse(false) ? ": met" : ": missed");
        }
        return words.toString();
    }

    private void words(String words, int size, boolean bold) {
        for (String line : TextWidth.wrap(words, size, bold, CONTENT_WIDTH)) {
            y += (int) Math.ceil(LINE * size);
            shapes.add(new SvgImage.Text(MARGIN, y - (int) Math.ceil((LINE - 1) * size), size, bold, false, line));
        }
    }
}
