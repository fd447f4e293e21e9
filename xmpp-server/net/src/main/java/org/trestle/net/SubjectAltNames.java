package org.trestle.net;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.OtherName;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;

/** The subject alternative names of certificates and requests (RFC 5280 4.2.1.6). */
public final class SubjectAltNames {
    private SubjectAltNames() {}

    /** Returns the DNS names and IP addresses, which a client compares with the host that it connects to. */
    public static List<String> of(X509Certificate certificate) {
        return names(certificate).stream()
                .filter(name -> name.getTagNo() == GeneralName.dNSName || name.getTagNo() == GeneralName.iPAddress)
                .map(SubjectAltNames::text)
                .toList();
    }

    /** Returns all names. Names of other types have a prefix, such as {@code email:}. */
    public static List<String> all(X509Certificate certificate) {
        return names(certificate).stream().map(SubjectAltNames::text).toList();
    }

    /**
     * Returns all subject alternative names in a certificate signing request, formatted as by
     * {@link #all(X509Certificate)}.
     */
    public static List<String> all(PKCS10CertificationRequest request) {
        return names(request.getRequestedExtensions()).stream()
                .map(SubjectAltNames::text)
                .toList();
    }

    private static List<GeneralName> names(X509Certificate certificate) {
        try {
            return names(new JcaX509CertificateHolder(certificate).getExtensions());
        } catch (CertificateEncodingException damaged) {
            return List.of();
        }
    }

    private static List<GeneralName> names(@Nullable Extensions extensions) {
        GeneralNames names =
                extensions == null ? null : GeneralNames.fromExtensions(extensions, Extension.subjectAlternativeName);
        return names == null ? List.of() : Arrays.asList(names.getNames());
    }

    private static String text(GeneralName name) {
        return switch (name.getTagNo()) {
            case GeneralName.dNSName -> String.valueOf(name.getName());
            case GeneralName.iPAddress -> address(name);
            case GeneralName.rfc822Name -> "email:" + name.getName();
            case GeneralName.uniformResourceIdentifier -> "uri:" + name.getName();
            case GeneralName.directoryName -> "directory:" + name.getName();
            case GeneralName.otherName ->
                "other:" + OtherName.getInstance(name.getName()).getValue();
            default -> "other:" + name.getName();
        };
    }

    private static String address(GeneralName name) {
        try {
            byte[] octets = ASN1OctetString.getInstance(name.getName()).getOctets();
            return InetAddress.getByAddress(octets).getHostAddress();
        } catch (UnknownHostException damaged) {
            return "other:" + name.getName();
        }
    }

    /**
     * Whether a certificate is valid for this host (RFC 9525 6.3), by an exact match or by a wildcard for the first
     * label.
     *
     * @param name a DNS name or an IP address
     */
    public static boolean covers(X509Certificate certificate, String name) {
        String host = ascii(name);
        int dot = host.indexOf('.');
        boolean named = NetUtil.createByteArrayFromIpAddressString(host) == null;
        String any = named && dot > 0 ? "*" + host.substring(dot) : host;
        return of(certificate).stream().anyMatch(each -> each.equalsIgnoreCase(host) || each.equalsIgnoreCase(any));
    }

    /** Converts a domain to the ASCII form that certificates and handshakes use. */
    public static String ascii(String domain) {
        return IdnConverter.host(domain).toLowerCase(Locale.ROOT);
    }
}
