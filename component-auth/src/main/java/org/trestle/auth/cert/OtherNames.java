package org.trestle.auth.cert;

import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.OtherName;

/** Reads the subject alternative names of the form {@code otherName} (RFC 5280 section 4.2.1.6). */
public final class OtherNames {
    /** The object identifier {@code id-on-xmppAddr} (RFC 6120 section 13.7.1.4). */
    public static final String XMPP_ADDR = "1.3.6.1.5.5.7.8.5";

    private OtherNames() {}

    /** Returns the names that have this object identifier and string type. A malformed extension has none. */
    public static List<String> of(X509Certificate certificate, String id, Class<? extends ASN1String> type) {
        byte[] extension = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
        if (extension == null) {
            return List.of();
        }
        try {
            GeneralNames names = GeneralNames.getInstance(
                    ASN1OctetString.getInstance(extension).getOctets());
            return Arrays.stream(names.getNames())
                    .filter(name -> name.getTagNo() == GeneralName.otherName)
                    .map(name -> OtherName.getInstance(name.getName()))
                    .filter(name -> name.getTypeID().getId().equals(id) && type.isInstance(name.getValue()))
                    .map(name -> type.cast(name.getValue()).getString())
                    .toList();
        } catch (RuntimeException malformed) {
            return List.of();
        }
    }
}
