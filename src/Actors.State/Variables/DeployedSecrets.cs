namespace Actors.State.Variables;

/// <summary>The variable in which deployments record which secrets they have stored. No task reads it, and it has no secrets itself.</summary>
public static class DeployedSecrets
{
    public static string PathOf(string job) => $"nomad/jobs/{job}/~deployed";
}
