package org.trestle.deploy.bench.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.Results;

final class TurnBenchTest {
    private static final Path DOCS = Path.of("..", "docs", "bench");

    @Test
    void publishedTableAndChartMatchTheRawResults(@TempDir Path directory) throws Exception {
        Results results = BenchmarkRunner.read(DOCS, "turn");
        TurnBench.write(directory, results);
        for (String file : new String[] {"turn.md", "turn.svg", "turn.tsv"}) {
            assertEquals(
                    Files.readString(DOCS.resolve(file)),
                    Files.readString(directory.resolve(file)),
                    file + " is stale; run: deploy/bench turn --redraw");
        }
        DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(directory.resolve("turn.svg").toFile());
    }
}
