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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.testing.Repository;

/** Every link in the manual, and every mention of a manual page in the sources, leads to something that exists. */
final class ManualLinksTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern LINK = Pattern.compile("]\\((?!https?:|mailto:)([^)\\s]+)\\)");
    private static final Pattern MENTION = Pattern.compile("(?<![\\w-])docs/[\\w/-]+\\.md");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern LISTED_PAGE = Pattern.compile("(?m)^(?:\\d+\\.|-) \\[[^]]*]\\(([^)#]+)\\)");
    private static final String FORWARDS = "<!-- Released files cite this path";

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

    /** Installed copies of released programs and files name these pages. The subject is the beginning of a heading. */
    @ParameterizedTest(name = "{0}: {2}")
    @CsvSource(delimiter = '|', textBlock = """
            how-to/jitsi.md              | Run Jitsi Meet on Trestle              | xmpp jitsi, and the Compose file
            how-to/shared-machine.md     | Share a machine                        | the alarm hostStarved, and trestle.slice
            how-to/large-calls.md        | Host larger calls with Janus           | the units of Janus
            how-to/fail2ban.md           | Ban addresses with fail2ban            | an earlier filter
            how-to/monitoring.md         | Ban addresses with fail2ban            | the filter of 1.5.0
            how-to/install.md            | Prepare for fast starts                | trestle-prepare.service
            how-to/install.md            | Run the container image                | the values of the chart
            how-to/install.md            | Build the ARM archive                  | the release build
            how-to/sizing.md             | Set the heap size                      | the launcher
            contributing/profile.md      | Warm-up                                | the launcher
            bench/profile.md             | Warm-up                                | the launcher of 1.0.0
            reference/restarts.md        | Stops that cannot be canceled          | trestle-shutdown.service
            reference/call-bridges.md    | The protocol of browser calls          | the scripts of the join page
            reference/spaces-protocol.md | The protocol of browser calls          | the scripts of the join page
            reference/media-protocol.md  | Media protocol for calls through Janus | the scripts of the join page
            """)
    void aPageThatAReleaseCitesLeadsToItsSubject(String name, String subject, String citedBy) throws IOException {
        Path page = ROOT.resolve("docs").resolve(name);
        List<String> reached = new ArrayList<>(anchors(page));
        for (String link : links(page)) {
            if (link.contains("#")) {
                reached.add(link.substring(link.indexOf('#') + 1));
            } else if (link.endsWith(".md")) {
                reached.add(anchors(target(page, link)).get(0));
            }
        }
        assertTrue(
                reached.stream().anyMatch(anchor -> anchor.startsWith(anchor(subject))),
                name + " must have the heading \"" + subject + "\", or link to it; it is cited by " + citedBy);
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
            if (isPage(file)
                    && file.startsWith(index.getParent())
                    && !prose(file).startsWith(FORWARDS)) {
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
