package org.trestle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.testing.Repository;

/** Checks that the classes and members which the architecture page names in backticks exist. */
final class ArchitecturePageTest {
    private static final Path PAGE = Repository.file("docs/contributing/architecture.md");

    /** Matches {@code Router}, {@code Endpoint.commit} and {@code XmppFeatureCatalog.all()}. */
    private static final Pattern REFERENCE = Pattern.compile("`([A-Z]\\w*[a-z]\\w*)(?:\\.(\\w+))?(?:\\(\\))?`");

    private final Map<String, List<Path>> sources = new HashMap<>();

    @BeforeEach
    void findSources() throws IOException {
        for (Path file : Repository.javaFiles("src")) {
            sources.computeIfAbsent(file.getFileName().toString(), name -> new ArrayList<>())
                    .add(file);
        }
    }

    @Test
    void everyNamedClassAndMemberExists() throws IOException {
        String page = Files.readString(PAGE);
        assertTrue(REFERENCE.matcher(page).results().count() > 50, "the page should name many classes");
        assertEquals(List.of(), unknownNames(page), "update " + PAGE);
    }

    @Test
    void everyNameInTheGuideToExtensionsExists() throws IOException {
        assertEquals(
                List.of(), unknownNames(Files.readString(PAGE.resolveSibling("extending.md"))), "update extending.md");
    }

    @Test
    void everyStepOfRaftAndEveryWorkaroundForAtomixExist() throws IOException {
        String page = Files.readString(PAGE.resolveSibling("raft.md"));
        assertTrue(REFERENCE.matcher(page).results().count() > 30, "the page should name many methods");
        assertEquals(List.of(), unknownNames(page), "update raft.md");
    }

    @Test
    void everyPackageInTheIndexExists() throws IOException {
        String index = Files.readString(PAGE).split("\\| Subject \\|", 2)[1].split("\n\n", 2)[0];
        List<Path> files = Repository.javaFiles("src/main");
        List<String> unknown = Pattern.compile("`([a-z][a-z0-9.]*)`")
                .matcher(index)
                .results()
                .map(name -> name.group(1))
                .filter(name -> files.stream()
                        .noneMatch(file -> file.toString().contains("/org/trestle/" + name.replace('.', '/') + "/")))
                .toList();
        assertEquals(List.of(), unknown, "update " + PAGE);
    }

    @Test
    void thePathOfAStanzaHasAtMostThirteenFiles() throws IOException {
        String table = Files.readString(PAGE).split("\\| Method \\|", 2)[1].split("\n\n", 2)[0];
        List<String> classes = REFERENCE
                .matcher(table)
                .results()
                .map(name -> name.group(1))
                .distinct()
                .toList();
        assertTrue(classes.size() > 1 && classes.size() <= 13, classes::toString);
    }

    @Test
    void unknownNamesAreReported() throws IOException {
        assertEquals(
                List.of("`NoSuchRouter`", "`Router.noSuchMethod()`"),
                unknownNames("`Router` `NoSuchRouter` `Router.route` `Router.noSuchMethod()` `xmpp.route`"));
    }

    private List<String> unknownNames(String text) throws IOException {
        List<String> unknown = new ArrayList<>();
        Matcher reference = REFERENCE.matcher(text);
        while (reference.find()) {
            if (!exists(reference.group(1), reference.group(2))) {
                unknown.add(reference.group());
            }
        }
        return unknown;
    }

    private boolean exists(String type, @Nullable String member) throws IOException {
        for (Path source : sources.getOrDefault(type + ".java", List.of())) {
            if (member == null
                    || Pattern.compile(" " + member + "\\b *[(={;,<]")
                            .matcher(Files.readString(source))
                            .find()) {
                return true;
            }
        }
        return false;
    }
}
