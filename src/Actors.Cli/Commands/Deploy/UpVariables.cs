using System.Globalization;
using System.Net;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Variables;
using Actors.Cli.Http;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;

namespace Actors.Cli.Commands.Deploy;

internal sealed class UpVariables(Invocation invocation, ApiClient api, string place) : IRegionVariables
{
    public KeyRings KeyRings() => new(this, text => UpSteps.Note(invocation.Cli, text));

    public async Task<StoredItems?> ReadAsync(string path)
    {
        try
        {
            var (items, index) = await VarSetCommand.ReadAsync(invocation, api, path, place).ConfigureAwait(false);
            return new StoredItems(items, ulong.Parse(index, CultureInfo.InvariantCulture));
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            return null;
        }
    }

    public async Task<WriteOutcome> WriteAsync(string path, StoredItems next)
    {
        var variable = new VariableSpec(path, null, 0, new SortedDictionary<string, string>(next.Items.ToDictionary(), StringComparer.Ordinal));
        (string, string?)[] query = [("cas", next.Index.ToString(CultureInfo.InvariantCulture)), ("namespace", place)];
        try
        {
            await api.PutAsync(VarCommands.PathOf(path), writer => VarCommands.Write(writer, variable), invocation.Cancellation, query).ConfigureAwait(false);
            return WriteOutcome.Written;
        }
        catch (ApiException e) when (e.Status is HttpStatusCode.Forbidden or HttpStatusCode.Conflict)
        {
            return e.Status == HttpStatusCode.Conflict ? WriteOutcome.Conflict : WriteOutcome.Forbidden;
        }
    }
}
