package org.trestle.feature.qrcode;

import io.nayuki.qrcodegen.QrCode;

/** Renders QR codes as text, for web pages and terminals. */
public final class QrCodeText {
    /** The light border that a QR code needs, in modules. */
    private static final int QUIET_ZONE = 4;

    /** Beyond this length, a code is too dense for a camera. Only an extreme user name makes a link so long. */
    private static final int MAX_TEXT_CHARS = 1_000;

    private QrCodeText() {}

    /** Returns rows of 0 (light) and 1 (dark), separated by spaces, or nothing if the text is too long. */
    public static String rows(String text) {
        if (text.length() > MAX_TEXT_CHARS) {
            return "";
        }
        QrCode code = QrCode.encodeText(text, QrCode.Ecc.MEDIUM);
        StringBuilder rows = new StringBuilder();
        for (int y = 0; y < code.size; y++) {
            rows.append(y == 0 ? "" : " ");
            for (int x = 0; x < code.size; x++) {
                rows.append(code.getModule(x, y) ? '1' : '0');
            }
        }
        return rows.toString();
    }

    /** Draws {@link #rows} with block characters, two rows per line, for a terminal with light text on a dark background. */
    public static String blocks(String modules) {
        String[] rows = modules.split(" ", -1);
        StringBuilder lines = new StringBuilder();
        for (int y = -QUIET_ZONE; y < rows.length + QUIET_ZONE; y += 2) {
            for (int x = -QUIET_ZONE; x < rows.length + QUIET_ZONE; x++) {
                lines.append("█▄▀ ".charAt((isDark(rows, x, y) ? 1 : 0) + (isDark(rows, x, y + 1) ? 2 : 0)));
            }
            lines.append('\n');
        }
        return lines.toString();
    }

    private static boolean isDark(String[] rows, int x, int y) {
        return y >= 0 && y < rows.length && x >= 0 && x < rows[y].length() && rows[y].charAt(x) == '1';
    }
}
