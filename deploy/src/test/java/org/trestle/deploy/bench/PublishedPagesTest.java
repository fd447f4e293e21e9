package org.trestle.deploy.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.trestle.deploy.bench.archive.ArchiveBench;
import org.trestle.deploy.bench.conference.ConferenceBench;
import org.trestle.deploy.bench.federation.FederationBench;

final class PublishedPagesTest {
    private static final Path DOCS = Path.of("..", "docs", "bench");

    static List<ComparisonBenchmark> pages() {
        return List.of(ConferenceBench.PAGE, ArchiveBench.PAGE, FederationBench.PAGE);
    }

    @ParameterizedTest
    @MethodSource("pages")
    void thePageAndTheChartMatchTheRawResults(ComparisonBenchmark page, @TempDir Path directory) throws IOException {
        page.write(directory, BenchmarkRunner.read(DOCS, page.name()));
        for (String extension : List.of(".md", ".svg", ".tsv")) {
            String file = page.name() + extension;
            assertEquals(
                    Files.readString(DOCS.resolve(file)),
                    Files.readString(directory.resolve(file)),
                    file + " is stale; run: deploy/bench " + page.name() + " --redraw");
        }
    }
}
