package org.trestle.base.text;

/** Writes a number with its English noun, such as "1 room" or "2 rooms". */
public final class Plurals {
    private Plurals() {}

    public static String count(long number, String noun) {
        return count(number, noun, noun + "s");
    }

    public static String count(long number, String singular, String plural) {
        return number + " " + (number == 1 ? singular : plural);
    }
}
