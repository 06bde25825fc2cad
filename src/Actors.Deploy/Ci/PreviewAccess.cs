using Actors.Deploy.Previews;
using Actors.State.Previews;

namespace Actors.Deploy.Ci;

/// <summary>The ACL policy with which CI deploys and removes previews. It has no right in any other namespace.</summary>
public static class PreviewAccess
{
    public static string PolicyNameOf(PreviewEnvironment preview) => $"deploy-{preview.Namespace}";

    public static string DescriptionOf(PreviewEnvironment preview) => $"Previews of {preview.Application}";

    public static string RulesOf(PreviewEnvironment preview) => $$"""
        namespace "{{preview.Namespace}}" {
          capabilities = [
            "list-jobs", "read-job", "submit-job", "read-logs", "alloc-exec", "alloc-lifecycle", "host-volume-create", "host-volume-delete",
          ]

          variables {
            path "{{PreviewNamespaces.SharedSecrets}}" {
              capabilities = ["read"]
            }
            path "{{PreviewNamespaces.SharedSecrets}}/*" {
              capabilities = ["read", "write", "destroy"]
            }
          }
        }

        node {
          policy = "read"
        }

        host_volume "{{preview.Namespace}}--{{preview.Application}}-*" {
          policy = "write"
        }

        """.ReplaceLineEndings("\n");
}
