package org.trestle.deploy.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * An SVG image with its own background, so that it is readable on light and dark pages.
 */
public record SvgImage(String title, int width, int height, List<Shape> shapes) {

    /** The ratio of the displayed size to the image's own units, if the page is wide enough. */
    private static final double DISPLAY_SCALE = 1.4;

    private static final String STYLE = """
            <style>
            svg { max-width: 100%; height: auto }
            .ground { fill: #ffffff } .edge { fill: none; stroke: #d0d7de }
            .words { fill: #1f2328 } .number { fill: #1f2328; font-variant-numeric: tabular-nums }
            .aim { fill: #b3001b } .halo { fill: #ffffff }
            .bar0 { fill: #005b96 } .bar1 { fill: #3f98c9 } .bar2 { fill: #c17600 } .bar3 { fill: #7d7d7d } .bar4 { fill: #7b2d6f }
            @media (prefers-color-scheme: dark) {
            .ground { fill: #0d1117 } .edge { stroke: #3d444d }
            .words, .number { fill: #f0f6fc }
            .aim { fill: #ff8f85 } .halo { fill: #0d1117 }
            .bar0 { fill: #1f86c7 } .bar1 { fill: #8ecdf2 } .bar2 { fill: #e69f00 } .bar3 { fill: #a5a5a5 } .bar4 { fill: #f2bfe0 }
            }
            </style>
            """;

    /** An element of the image. */
    public sealed interface Shape {

        String svg();
    }

    /** A line of text that starts or ends at {@code x}. */
    public record Text(int x, int baseline, int size, boolean bold, boolean rightAligned, String content)
            implements Shape {

        @Override
        public String svg() {
            String escaped = content.replace("&", "&amp;").replace("<", "&lt;");
            return String.format(
                    Locale.ROOT,
                    "<text class='%s' x='%d' y='%d' font-size='%d'%s%s>%s</text>\n",
                    rightAligned ? "number" : "words",
                    x,
                    baseline,
                    size,
                    bold ? " font-weight='bold'" : "",
                    rightAligned ? " text-anchor='end'" : "",
                    escaped);
        }
    }

    /**
     * A filled rectangle.
     *
     * @param color from 0 to 4; the colors also differ in brightness, for color-blind readers
     */
    public record Bar(int x, int y, int width, int height, int color) implements Shape {

        @Override
        public String svg() {
            return String.format(
                    Locale.ROOT,
                    "<rect class='bar%d' x='%d' y='%d' width='%d' height='%d' rx='2'/>\n",
                    color,
                    x,
                    y,
                    width,
                    height);
        }
    }

    /**
     * A vertical line that marks an event. Its border makes it stand out against the bars that it crosses.
     */
    public record Stroke(double middle, int y, int height) implements Shape {
        private static final double HALF = 1.5;
        private static final double BORDER = 1.5;

        /** The distance from the marker's center to either edge. */
        static final double REACH = HALF + BORDER;

        @Override
        public String svg() {
            return rect("halo", REACH) + rect("aim", HALF);
        }

        private String rect(String cssClass, double half) {
            return String.format(
                    Locale.ROOT,
                    "<rect class='%s' x='%.1f' y='%d' width='%.1f' height='%d'/>\n",
                    cssClass,
                    middle - half,
                    y,
                    2 * half,
                    height);
        }
    }

    /** Returns the image as an SVG document. */
    public String svg() {
        StringBuilder text = new StringBuilder();
        text.append(String.format(
                Locale.ROOT,
                "<svg xmlns='http://www.w3.org/2000/svg' role='img' viewBox='0 0 %d %d' width='%d' height='%d'",
                width,
                height,
                Math.round(DISPLAY_SCALE * width),
                Math.round(DISPLAY_SCALE * height)));
        text.append(" font-family=\"system-ui, -apple-system, 'Segoe UI', Roboto, Helvetica, Arial, sans-serif\">\n");
        text.append("<title>").append(title.replace("&", "&amp;").replace("<", "&lt;"));
        text.append("</title>\n").append(STYLE);
        text.append("<rect class='ground' width='100%' height='100%'/>\n");
        text.append(String.format(
                Locale.ROOT,
                "<rect class='edge' x='0.5' y='0.5' width='%d' height='%d' rx='4'/>\n",
                width - 1,
                height - 1));
        List<Shape> last = new ArrayList<>();
        for (Shape shape : shapes) {
            if (shape instanceof Stroke) {
                last.add(shape);
            } else {
                text.append(shape.svg());
            }
        }
        last.forEach(shape -> text.append(shape.svg()));
        return text.append("</svg>\n").toString();
    }
}
