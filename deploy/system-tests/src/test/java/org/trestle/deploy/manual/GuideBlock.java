package org.trestle.deploy.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.testing.Repository;

/**
 * A block of commands on the guide's main path: a fenced {@code sh} block whose first line is a comment such as {@code # On xmpp1:}.
 *
 * @param source the page and the line
 */
record GuideBlock(String source, Place place, String commands) {
    private static final String FLOATING = "# With floating addresses, on ";
    private static final String INSTEAD = " instead:\n";
    private static final int FIRST_CHAPTER = 4;
    private static final int LAST_CHAPTER = 14;
    private static final Pattern CHAPTER = Pattern.compile("(?m)^(\\d+)\\. \\[.*]\\(how-to/(.*)\\)$");
    private static final Pattern FENCE = Pattern.compile("(?ms)^( *)```(\\w*)\n(.*?)^\\1```$");
    private static final Pattern LABEL = Pattern.compile("(?m)^\\s*# (On|With floating addresses, on) .*");

    /** The machines that a block's first line can name. */
    enum Place {
        XMPP1("xmpp1", "xmpp1"),
        XMPP2("xmpp2", "xmpp2"),
        XMPP3("xmpp3", "xmpp3"),
        EACH_NODE("each node", "xmpp1", "xmpp2", "xmpp3"),
        EACH_NODE_IN_TURN("each node, one after another", "xmpp1", "xmpp2", "xmpp3"),
        EACH_NEW_NODE("each new node", "xmpp1", "xmpp2", "xmpp3"),
        NEW_XMPP3("the new xmpp3", "xmpp3"),
        BRIDGE_HOST("the bridge's host", "media1"),
        MONITORING_HOST("the monitoring host", "monitor"),
        SPARE_MACHINE("a spare machine", "spare");

        private final String label;
        private final List<String> hosts;

        Place(String description, String... hosts) {
            this.label = "# On " + description + ":";
            this.hosts = List.of(hosts);
        }

        List<String> hosts() {
            return hosts;
        }
    }

    /** Returns whether only a cluster with floating addresses needs this block. */
    boolean isForFloatingAddresses() {
        return commands.startsWith(FLOATING);
    }

    /** Returns the blocks for a cluster with or without floating addresses. One whose label ends in "instead" replaces the previous one. */
    static List<GuideBlock> path(List<GuideBlock> all, boolean withFloatingAddresses) {
        List<GuideBlock> path = new ArrayList<>();
        for (GuideBlock block : all) {
            if (!block.isForFloatingAddresses()) {
                path.add(block);
            } else if (withFloatingAddresses && block.commands.contains(INSTEAD)) {
                path.set(path.size() - 1, block);
            } else if (withFloatingAddresses) {
                path.add(block);
            }
        }
        return path;
    }

    /** Returns the pages of the chapters that lead from new machines to a cluster in production, in the order of the index. */
    static List<Path> chapters() throws IOException {
        return CHAPTER.matcher(Files.readString(Repository.file("docs/README.md")))
                .results()
                .filter(chapter -> Integer.parseInt(chapter.group(1)) >= FIRST_CHAPTER
                        && Integer.parseInt(chapter.group(1)) <= LAST_CHAPTER)
                .map(chapter -> Repository.file("docs/how-to").resolve(chapter.group(2)))
                .toList();
    }

    /** Returns the blocks of all these chapters. */
    static List<GuideBlock> all() throws IOException {
        List<GuideBlock> blocks = new ArrayList<>();
        for (Path page : chapters()) {
            blocks.addAll(parse(page.getFileName().toString(), Files.readString(page)));
        }
        return blocks;
    }

    /** Returns the blocks of a page. Rejects a label that is unknown or misplaced, so that no block silently leaves the path. */
    static List<GuideBlock> parse(String page, String markdown) {
        List<GuideBlock> blocks = new ArrayList<>();
        for (Matcher fence = FENCE.matcher(markdown); fence.find(); ) {
            String content = fence.group(3).replaceAll("(?m)^" + fence.group(1), "");
            long labels = LABEL.matcher(content).results().count();
            if (labels == 0) {
                continue;
            }
            String before = markdown.substring(0, fence.start());
            String source = page + ":" + (before.lines().count() + 1);
            String plain = content.startsWith(FLOATING)
                    ? content.replace(FLOATING, "# On ").replace(INSTEAD, ":\n")
                    : content;
            Place place = Arrays.stream(Place.values())
                    .filter(each -> plain.startsWith(each.label + "\n"))
                    .findFirst()
                    .orElse(null);
            if (place == null || labels > 1 || !fence.group(2).equals("sh")) {
                throw new IllegalArgumentException(source
                        + " must be an sh block whose first line, and no other, is one of "
                        + Arrays.stream(Place.values()).map(each -> each.label).toList());
            }
            blocks.add(new GuideBlock(source, place, content));
        }
        return blocks;
    }
}
