package org.trestle.runtime.pki;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.trestle.base.address.IdnConverter;

/**
 * The subject of a certificate, specified as {@code CN:… subjectAltName:a,b O:… OU:… L:… ST:… C:… emailAddress:…}.
 *
 * @param name the distinguished name
 * @param names the DNS names, in ASCII, and IP addresses, including the common name
 */
public record CertificateSubject(X500Name name, List<String> names) {
    private static final List<String> ATTRIBUTES =
            List.of("CN", "OU", "O", "L", "ST", "C", "emailAddress", "subjectAltName");
    private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|[0-9a-fA-F:]*:[0-9a-fA-F:.]*");

    public CertificateSubject {
        names = names.stream().map(CertificateSubject::ascii).toList();
    }

    /**
     * Converts a DNS name to the ASCII form used in certificates (RFC 5280 section 7.2). IP addresses are unchanged.
     */
    private static String ascii(String name) {
        return IdnConverter.host(name);
    }

    /** Creates a subject that has only names. The first one is the common name. */
    public static CertificateSubject of(List<String> names) {
        X500Name name = new X500NameBuilder(BCStyle.INSTANCE)
                .addRDN(BCStyle.CN, ascii(names.get(0)))
                .build();
        return new CertificateSubject(name, names);
    }

    /** Parses the attributes of {@code pki csr}. The common name is required. */
    public static CertificateSubject parse(List<String> words) throws PkiException {
        Map<String, String> values = new LinkedHashMap<>();
        for (String word : words) {
            int colon = word.indexOf(':');
            String attribute = colon < 0 ? "" : word.substring(0, colon);
            String known = ATTRIBUTES.stream()
                    .filter(candidate -> candidate.equalsIgnoreCase(attribute))
                    .findFirst()
                    .orElseThrow(() -> new PkiException("\"" + word + "\" is not one of "
                            + String.join(":… ", ATTRIBUTES) + ":… (quote values with spaces)"));
            values.put(known, word.substring(colon + 1).strip());
        }
        String common = values.get("CN");
        if (common == null || common.isEmpty()) {
            throw new PkiException("CN:… is missing: the domain or the host name that the certificate is for");
        }
        values.put("CN", ascii(common));
        X500NameBuilder name = new X500NameBuilder(BCStyle.INSTANCE);
        values.forEach((attribute, value) -> {
            if (!attribute.equals("subjectAltName") && !value.isEmpty()) {
                name.addRDN(BCStyle.INSTANCE.attrNameToOID(attribute.equals("emailAddress") ? "E" : attribute), value);
            }
        });
        List<String> names = new ArrayList<>(List.of(common));
        for (String other : values.getOrDefault("subjectAltName", "").split(",")) {
            String trimmed = other.strip().toLowerCase(Locale.ROOT);
            if (!trimmed.isEmpty() && !names.contains(trimmed)) {
                names.add(trimmed);
            }
        }
        for (String each : names) {
            try {
                IdnConverter.requireAscii(ascii(each));
            } catch (IllegalArgumentException notAscii) {
                throw new PkiException("\"" + each + "\" cannot be in a certificate: " + notAscii.getMessage());
            }
        }
        return new CertificateSubject(name.build(), names);
    }

    GeneralNames alternatives() {
        return new GeneralNames(names.stream()
                .map(each -> new GeneralName(
                        ADDRESS.matcher(each).matches() ? GeneralName.iPAddress : GeneralName.dNSName, each))
                .toArray(GeneralName[]::new));
    }
}
