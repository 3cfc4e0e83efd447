package henge.internal;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/** Shows the client's certificate to each node that asks, which then decides whether it trusts the issuer. */
final class OwnCertificate extends X509ExtendedKeyManager {
  private static final String ALIAS = "client";

  private final List<X509Certificate> chain;
  private final PrivateKey key;

  private OwnCertificate(List<X509Certificate> chain, PrivateKey key) {
    this.chain = chain;
    this.key = key;
  }

  /** Pairs the key with its certificate, which may stand anywhere in the chain. */
  static OwnCertificate of(List<X509Certificate> certificates, String keyPem) throws GeneralSecurityException {
    for (X509Certificate own : certificates) {
      PrivateKey key = Pem.privateKey(keyPem, own.getPublicKey());
      if (key != null) {
        var chain = new ArrayList<>(certificates);
        chain.remove(own);
        chain.add(0, own);
        return new OwnCertificate(chain, key);
      }
    }
    throw new GeneralSecurityException("the key is damaged, or doesn't belong to the client's certificate");
  }

  @Override
  public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
    return ALIAS;
  }

  @Override
  public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
    return ALIAS;
  }

  @Override
  public String[] getClientAliases(String keyType, Principal[] issuers) {
    return new String[] {ALIAS};
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return chain.toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return key;
  }

  @Override
  public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
    return null;
  }

  @Override
  public String[] getServerAliases(String keyType, Principal[] issuers) {
    return null;
  }
}
