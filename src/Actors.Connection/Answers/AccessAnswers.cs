using System.Text.Json;

namespace Actors.Connection.Answers;

public sealed class ApiAuthMethod : ApiObject
{
    public JsonElement? Config => Json.Child("Config");
    public long? CreateIndex => OptionalNumber("CreateIndex");
    public bool Default => Json.Flag("Default");
    public string MaxTokenTtl => Json.Text("MaxTokenTTL");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public string Name => Json.Text("Name");
    public string TokenLocality => Json.Text("TokenLocality");
    public string TokenNameFormat => Json.Text("TokenNameFormat");
    public string Type => Json.Text("Type");
}

public sealed class ApiBindingRule : ApiObject
{
    public string AuthMethod => Json.Text("AuthMethod");
    public string BindName => Json.Text("BindName");
    public string BindType => Json.Text("BindType");
    public long? CreateIndex => OptionalNumber("CreateIndex");
    public string Description => Json.Text("Description");
    public string Id => Json.Text("ID");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public string Selector => Json.Text("Selector");
}

public sealed class ApiToken : ApiObject
{
    public string AccessorId => Json.Text("AccessorID");
    public long? CreateIndex => OptionalNumber("CreateIndex");
    public DateTimeOffset? CreateTime => Json.Time("CreateTime");
    public DateTimeOffset? ExpirationTime => Json.Time("ExpirationTime");
    public bool Global => Json.Flag("Global");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public string Name => Json.Text("Name");
    public IReadOnlyList<string> Policies => Texts("Policies");
    public IReadOnlyList<ApiRole> Roles => List<ApiRole>("Roles");
    public string SecretId => Json.Text("SecretID");
    public string Type => Json.Text("Type");
}

public sealed class ApiAccessExplanation : ApiObject
{
    public bool Allowed => Json.Flag("Allowed");
    public string Caller => Json.Text("Caller");
    public string Decision => Json.Text("Decision");
    public string Needs => Json.Text("Needs");
    public string Remedy => Json.Text("Remedy");
    public string Route => Json.Text("Route");
}

public sealed class ApiPolicy : ApiObject
{
    public long? CreateIndex => OptionalNumber("CreateIndex");
    public string Description => Json.Text("Description");
    public ApiPolicyJob? JobAcl => Child<ApiPolicyJob>("JobACL");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public string Name => Json.Text("Name");
    public string Rules => Json.Text("Rules");
}

public sealed class ApiPolicyJob : ApiObject
{
    public string Group => Json.Text("Group");
    public string JobId => Json.Text("JobID");
    public string Namespace => Json.Text("Namespace");
    public string Task => Json.Text("Task");
}

public sealed class ApiRole : ApiObject
{
    public long? CreateIndex => OptionalNumber("CreateIndex");
    public string Description => Json.Text("Description");
    public string Id => Json.Text("ID");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public string Name => Json.Text("Name");
    public IReadOnlyList<ApiPolicy> Policies => List<ApiPolicy>("Policies");
}

public sealed class ApiSignIn : ApiObject
{
    public string AuthUrl => Json.Text("AuthURL");
    public ApiOneTimeToken? OneTimeToken => Child<ApiOneTimeToken>("OneTimeToken");
}

public sealed class ApiOneTimeToken : ApiObject
{
    public string OneTimeSecretId => Json.Text("OneTimeSecretID");
}
