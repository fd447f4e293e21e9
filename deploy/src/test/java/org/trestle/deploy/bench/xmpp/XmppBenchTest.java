package org.trestle.deploy.bench.xmpp;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.Results;

final class XmppBenchTest {
    private static final Path DOCS = Path.of("..", "docs", "bench");

    @ParameterizedTest
    @ValueSource(strings = {"rooms", "resumable"})
    void publishedTableAndChartMatchTheRawResults(String name, @TempDir Path directory) throws Exception {
        Results results = BenchmarkRunner.read(DOCS, name);
        XmppBench.write(directory, name, results);
        for (String file : new String[] {name + ".md", name + ".svg", name + ".tsv"}) {
            assertEquals(
                    Files.readString(DOCS.resolve(file)),
                    Files.readString(directory.resolve(file)),
                    file + " is stale; run: deploy/bench xmpp --redraw --name " + name);
        }
        DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(directory.resolve(name + ".svg").toFile());
    }
}
