package org.trestle.deploy.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes benchmark results as lines with tab-separated fields. The first field is the type of the line.
 *
 * <p>The formats are {@code fact NAME VALUE}, {@code server NAME RELEASE}, {@code workload TITLE UNIT}, {@code aim
 * SERVER LIMIT [OTHER SERVER]...} for a performance target, {@code sample SERVER VALUE NOTE} and {@code failed SERVER
 * REASON}. Lines of the last three types belong to the preceding {@code workload} line.
 */
final class ResultsFile {
    private static final String FIRST =
            "# Raw results. The page beside this file is generated from it with" + " \"deploy/bench ... --redraw\".";

    private final Results results = new Results();
    private Results.@Nullable Row row;

    private ResultsFile() {}

    static void write(Path file, Results results) throws IOException {
        StringBuilder text = new StringBuilder(FIRST).append('\n');
        results.facts().forEach((name, value) -> line(text, "fact", name, value));
        results.versions().forEach((name, version) -> line(text, "server", name, version));
        for (Results.Row row : results.rows()) {
            line(text, "workload", row.title(), row.unit());
            for (PerformanceTarget target : row.targets()) {
                line(text, "aim", target.server(), Double.toString(target.share()), String.join("\t", target.others()));
            }
            row.samples()
                    .forEach((server, samples) -> samples.forEach(
                            sample -> line(text, "sample", server, Double.toString(sample.value()), sample.note())));
            row.failures().forEach((server, why) -> line(text, "failed", server, why));
        }
        Files.writeString(file, text);
    }

    private static void line(StringBuilder text, String... fields) {
        text.append(String.join("\t", fields).replace('\n', ' ').stripTrailing())
                .append('\n');
    }

    /** Reads a results file. The exception for a malformed file names the line. */
    static Results read(Path file) throws IOException {
        List<String> lines = Files.readAllLines(file);
        ResultsFile reader = new ResultsFile();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            try {
                reader.line(List.of(line.split("\t")));
            } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
                throw new IOException(file + ", line " + (i + 1) + " is not understood: " + line, malformed);
            }
        }
        return reader.results;
    }

    private void line(List<String> fields) {
        String name = fields.get(1);
        String rest = fields.size() > 2 ? fields.get(2) : "";
        switch (fields.get(0)) {
            case "fact" -> results.note(name, rest);
            case "server" -> results.addServer(name, rest);
            case "workload" -> row = results.row(name, rest, new ArrayList<>());
            case "aim" ->
                row().targets()
                        .add(new PerformanceTarget(name, Double.parseDouble(rest), fields.subList(3, fields.size())));
            case "sample" ->
                row().add(name, new Workload.Sample(Double.parseDouble(rest), fields.size() > 3 ? fields.get(3) : ""));
            case "failed" -> row().failures().put(name, rest);
            default -> throw new IllegalArgumentException(fields.get(0));
        }
    }

    private Results.Row row() {
        Results.Row current = row;
        if (current == null) {
            throw new IllegalArgumentException("this line must follow a workload line");
        }
        return current;
    }
}
