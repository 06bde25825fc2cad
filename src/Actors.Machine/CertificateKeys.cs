using System.Security.Cryptography.X509Certificates;

namespace Actors.Machine;

public static class CertificateKeys
{
    /// <summary>A copy whose key TLS can use. Windows refuses a key that is only in memory, as that of a PEM file is.</summary>
    public static X509Certificate2 CopyForTls(this X509Certificate2 certificate) =>
        X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
}
