using Actors.Sdk.Transport;
using Microsoft.Extensions.Options;

namespace Actors.Sdk;

internal sealed class ActorsOptionsValidator : IValidateOptions<ActorsOptions>
{
    public ValidateOptionsResult Validate(string? name, ActorsOptions options)
    {
        if (name != Options.DefaultName)
            return ValidateOptionsResult.Skip;
        var result = new ValidateOptionsResultBuilder();
        if (!ServerAddresses.AreValid(options.Servers))
        {
            result.AddError("ActorsOptions.Servers must list servers in one form: host:4648 (Akka.NET), http://host:4646 or https://host:4646 (HTTP); "
                + "or one socket: unix:///path/api.sock.");
        }

        if (!string.IsNullOrEmpty(options.CaFile) && !File.Exists(options.CaFile))
            result.AddError("ActorsOptions.CaFile (NOMAD_CACERT) names a file that does not exist.");
        if (options.Timeout <= TimeSpan.Zero || options.Timeout > TimeSpan.FromHours(1))
            result.AddError("ActorsOptions.Timeout must be positive and at most 1 hour.");
        return result.Build();
    }
}
