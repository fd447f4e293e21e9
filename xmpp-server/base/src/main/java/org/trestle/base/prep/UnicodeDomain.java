package org.trestle.base.prep;

import java.net.IDN;
import rocks.xmpp.precis.PrecisProfiles;

/**
 * Prepares internationalized domain names. The JDK implements IDNA2003, which maps the sharp s to two letters, maps the
 * final sigma to another letter, and ignores joiners. A name with one of these characters would denote a different
 * domain than in IDNA2008, so it is rejected and must be given in its ASCII form. All other names mean the same in both
 * standards.
 */
public final class UnicodeDomain {
    /** The characters that IDNA2003 and IDNA2008 treat differently (RFC 5894 section 7.2), and the capital sharp s. */
    private static final String DEVIATIONS = "\u00df\u1e9e\u03c2\u200c\u200d";

    private UnicodeDomain() {}

    /**
     * Returns the domain as lower-case Unicode labels. Throws {@link IllegalArgumentException} if the domain is
     * invalid. The exception's message is a clause such as "it is not ...", for use within a longer message.
     */
    public static String of(String domain) {
        if (domain.chars().anyMatch(letter -> DEVIATIONS.indexOf(letter) >= 0)) {
            throw new IllegalArgumentException("it has a letter that many programs take for another domain's;"
                    + " type the domain in ASCII, as its registrar shows it (xn--...)");
        }
        try {
            String unicode = IDN.toUnicode(PrecisProfiles.IDN.enforce(domain));
            // Call toASCII only to validate the name, because toUnicode alone accepts invalid host names.
            IDN.toASCII(unicode, IDN.USE_STD3_ASCII_RULES);
            return unicode;
        } catch (IllegalArgumentException notIdna) {
            throw new IllegalArgumentException("it is not an internationalized domain name");
        }
    }
}
