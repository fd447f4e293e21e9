package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.testing.Repository;

/** Every link in the manual, and every mention of a manual page in the sources, leads to something that exists. */
final class ManualLinksTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern LINK = Pattern.compile("]\\((?!https?:|mailto:)([^)\\s]+)\\)");
    private static final Pattern MENTION = Pattern.compile("(?<![\\w-])docs/[\\w/-]+\\.md");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern LISTED_PAGE = Pattern.compile("(?m)^(?:\\d+\\.|-) \\[[^]]*]\\(([^)#]+)\\)");

    @Test
    void linksAndAnchorsExist() throws IOException {
        List<Path> pages =
                Repository.files().stream().filter(ManualLinksTest::isPage).toList();
        assertTrue(pages.size() > 20, "the manual was found");
        List<String> broken = new ArrayList<>();
        for (Path page : pages) {
            for (String link : links(page)) {
                Path target = target(page, link);
                int hash = link.indexOf('#');
                if (!Files.exists(target) || (hash >= 0 && !anchors(target).contains(link.substring(hash + 1)))) {
                    broken.add(ROOT.relativize(page) + ": " + link);
                }
            }
        }
        assertEquals(List.of(), broken);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void pagesThatTheSourcesMentionExist() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path file : Repository.files()) {
            MENTION.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                    .results()
                    .filter(mention -> !Files.exists(ROOT.resolve(mention.group())))
                    .forEach(mention -> broken.add(ROOT.relativize(file) + ": " + mention.group()));
        }
        assertEquals(List.of(), broken);
    }

    /** The site derives its navigation from these lists. */
    @Test
    void everyPageIsListedOnce() throws IOException {
        Path index = ROOT.resolve("docs/README.md");
        List<Path> listed = new ArrayList<>(List.of(index));
        for (Path list : List.of(index, ROOT.resolve("CONTRIBUTING.md"))) {
            LISTED_PAGE.matcher(prose(list)).results().forEach(item -> listed.add(target(list, item.group(1))));
        }
        List<Path> pages = new ArrayList<>();
        for (Path file : Repository.files()) {
            if (isPage(file) && file.startsWith(index.getParent())) {
                pages.add(file);
            }
        }
        assertEquals(pages.stream().sorted().toList(), listed.stream().sorted().toList());
    }

    private static boolean isPage(Path file) {
        return file.toString().endsWith(".md");
    }

    private static List<String> links(Path page) throws IOException {
        return LINK.matcher(prose(page)).results().map(link -> link.group(1)).toList();
    }

    private static Path target(Path page, String link) {
        return link.startsWith("#")
                ? page
                : page.resolveSibling(link.split("#")[0]).normalize();
    }

    /** Returns the anchors that GitHub derives from the headings. */
    private static List<String> anchors(Path page) throws IOException {
        return prose(page)
                .lines()
                .filter(line -> line.startsWith("#"))
                .map(line -> anchor(line.replaceFirst("#+ ", "")))
                .toList();
    }

    private static String anchor(String heading) {
        return heading.toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\d _-]", "")
                .replace(' ', '-');
    }

    private static String prose(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }
}
