package org.trestle.runtime.pki;

import java.io.IOException;
import java.util.Arrays;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.edec.EdECObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.ECNamedCurveTable;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PublicKeyParameters;
import org.bouncycastle.crypto.params.Ed448PrivateKeyParameters;
import org.bouncycastle.crypto.params.Ed448PublicKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.PublicKeyFactory;

/**
 * The type of a key and how widely TLS implementations support it.
 *
 * @param name the description used in messages
 */
record KeyAlgorithm(String name, Support support) {
    private static final Set<ASN1ObjectIdentifier> CURVES =
            Set.of(SECObjectIdentifiers.secp256r1, SECObjectIdentifiers.secp384r1, SECObjectIdentifiers.secp521r1);

    /** The clients that can connect to a server with such a key. */
    enum Support {
        EVERYBODY,
        /** Only some clients can connect: OpenSSL, GnuTLS and Java can, but browsers and phones cannot. */
        FEW,
        /** No client can connect, because Java cannot use this type of key in a TLS server. */
        NOBODY
    }

    static KeyAlgorithm of(AlgorithmIdentifier algorithm) {
        ASN1ObjectIdentifier kind = algorithm.getAlgorithm();
        if (kind.equals(PKCSObjectIdentifiers.rsaEncryption)) {
            return new KeyAlgorithm("RSA", Support.EVERYBODY);
        }
        if (kind.equals(PKCSObjectIdentifiers.id_RSASSA_PSS)) {
            return new KeyAlgorithm("RSASSA-PSS", Support.FEW);
        }
        if (kind.equals(EdECObjectIdentifiers.id_Ed25519)) {
            return new KeyAlgorithm("Ed25519", Support.FEW);
        }
        if (kind.equals(EdECObjectIdentifiers.id_Ed448)) {
            return new KeyAlgorithm("Ed448", Support.FEW);
        }
        if (!kind.equals(X9ObjectIdentifiers.id_ecPublicKey)) {
            return new KeyAlgorithm("the algorithm " + kind, Support.NOBODY);
        }
        if (algorithm.getParameters() instanceof ASN1ObjectIdentifier curve) {
            String name = ECNamedCurveTable.getName(curve);
            return new KeyAlgorithm(
                    "the curve " + (name == null ? curve : name),
                    CURVES.contains(curve) ? Support.EVERYBODY : Support.NOBODY);
        }
        return new KeyAlgorithm("explicit curve parameters instead of a named curve", Support.NOBODY);
    }

    /** Returns whether the private key matches the public key. */
    static boolean matches(PrivateKeyInfo privateKey, SubjectPublicKeyInfo publicKey) {
        try {
            return matches(PrivateKeyFactory.createKey(privateKey), PublicKeyFactory.createKey(publicKey));
        } catch (IOException | RuntimeException unknownKind) {
            return false;
        }
    }

    private static boolean matches(AsymmetricKeyParameter privateKey, AsymmetricKeyParameter publicKey) {
        if (privateKey instanceof RSAKeyParameters one && publicKey instanceof RSAKeyParameters other) {
            return one.getModulus().equals(other.getModulus());
        }
        if (privateKey instanceof ECPrivateKeyParameters one && publicKey instanceof ECPublicKeyParameters other) {
            return one.getParameters().equals(other.getParameters())
                    && one.getParameters().getG().multiply(one.getD()).equals(other.getQ());
        }
        if (privateKey instanceof Ed25519PrivateKeyParameters one
                && publicKey instanceof Ed25519PublicKeyParameters other) {
            return Arrays.equals(one.generatePublicKey().getEncoded(), other.getEncoded());
        }
        return privateKey instanceof Ed448PrivateKeyParameters one
                && publicKey instanceof Ed448PublicKeyParameters other
                && Arrays.equals(one.generatePublicKey().getEncoded(), other.getEncoded());
    }
}
