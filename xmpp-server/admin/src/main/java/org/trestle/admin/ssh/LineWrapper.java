package org.trestle.admin.ssh;

/** Wraps long lines at word boundaries, and indents continuation lines to the column where the text began. */
final class LineWrapper {
    /** The minimum width of a wrapped column, in characters. */
    private static final int MIN_COLUMN_WIDTH = 24;

    private LineWrapper() {}

    static String of(String text, int width) {
        if (width < MIN_COLUMN_WIDTH || text.startsWith("{")) { // JSON output must stay on one line.
            return text;
        }
        StringBuilder fitted = new StringBuilder();
        int start = 0;
        while (start < text.length()) {
            int end = text.indexOf('\n', start);
            line(text.substring(start, end < 0 ? text.length() : end), width, fitted);
            if (end < 0) {
                break;
            }
            fitted.append('\n');
            start = end + 1;
        }
        return fitted.toString();
    }

    private static void line(String line, int width, StringBuilder to) {
        String indent = " ".repeat(column(line, width));
        String rest = line;
        while (rest.length() > width) {
            int space = rest.lastIndexOf(' ', width);
            // If a word is longer than the line, stop here and let the terminal wrap it.
            if (space <= indent.length()) {
                break;
            }
            to.append(rest.substring(0, space).stripTrailing()).append('\n');
            rest = indent + rest.substring(space).strip();
        }
        to.append(rest);
    }

    /**
     * Returns the number of spaces by which the continuation lines of a wrapped line are indented. In a line of the
     * form "label : value", they align with the value. In a table row, they align with the last column.
     */
    private static int column(String line, int width) {
        int gap = line.lastIndexOf("  ", width - MIN_COLUMN_WIDTH);
        int label = line.indexOf(" : ");
        if (label >= 0 && label <= width - MIN_COLUMN_WIDTH) {
            return label + 3;
        }
        return gap > 0 ? gap + 2 : 2;
    }
}
