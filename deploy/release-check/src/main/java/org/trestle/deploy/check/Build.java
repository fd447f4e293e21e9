package org.trestle.deploy.check;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The one Maven build that all tests use, and the list of its tests. Both are repeated only after a change. */
final class Build {
    private final SourceTree sources;
    private final Path stamp;
    private final Path catalog;
    private final boolean withTestTools;

    /** @param withTestTools whether Maven also fetches Helm and Keycloak, which only the last stage needs */
    Build(SourceTree sources, Path state, boolean withTestTools) {
        this.sources = sources;
        this.withTestTools = withTestTools;
        stamp = state.resolve("built");
        catalog = state.resolve("tests.tsv");
    }

    List<String> command() {
        List<String> command = new ArrayList<>(List.of(
                "mvn",
                "-B",
                "-DskipTests",
                "-Prelease",
                "package",
                "dependency:build-classpath",
                "-Dmdep.outputFile=" + MavenModule.CLASS_PATH_FILE));
        if (withTestTools) {
            command.addAll(List.of("-Dhelm.skip=false", "-Dkeycloak.skip=false"));
        }
        return command;
    }

    boolean isCurrent() throws IOException {
        List<String> built = Files.exists(stamp) ? Files.readAllLines(stamp) : List.of();
        return built.equals(identity(true)) || built.equals(identity(withTestTools));
    }

    boolean hasCatalog() {
        return Files.exists(catalog);
    }

    List<TestCatalog.Entry> catalog() throws IOException {
        return TestCatalog.read(catalog);
    }

    /** Must precede the command, which an interruption may leave half done. */
    void begin() throws IOException {
        Files.deleteIfExists(stamp);
    }

    /** Lists the tests after the command has succeeded. */
    void finish() throws IOException {
        List<TestCatalog.Entry> tests = new ArrayList<>();
        for (MavenModule module : MavenModule.readAll(sources)) {
            tests.addAll(TestCatalog.discover(sources, module));
        }
        TestCatalog.write(catalog, tests);
        Files.write(stamp, identity(withTestTools));
    }

    /** Every build of the distribution rewrites its properties, so their time reveals a build of other sources. */
    private List<String> identity(boolean hasTestTools) {
        return List.of(
                sources.commit(),
                sources.hashOf(path -> true),
                Long.toString(sources.root()
                        .resolve("deploy/target/build.properties")
                        .toFile()
                        .lastModified()),
                Boolean.toString(hasTestTools));
    }
}
