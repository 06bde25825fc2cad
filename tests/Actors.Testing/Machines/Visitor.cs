using System.Text.RegularExpressions;

namespace Actors.Testing.Machines;

/// <summary>Somebody outside the region.</summary>
public static partial class Visitor
{
    /// <summary>Signs in to Adminer through a machine's ingress, and lets it send a statement to the database.</summary>
    /// <returns>The page with the result.</returns>
    /// <exception cref="HttpRequestException">The site does not work.</exception>
    public static async Task<string> QueryAsync(TestMachine machine, string statement)
    {
        using var browser = new HttpClient(new HttpClientHandler { UseProxy = false })
        {
            BaseAddress = new Uri($"http://{machine.Address}:8080"),
            Timeout = TimeSpan.FromSeconds(15),
        };
        const string Editor = "/?pgsql=db&username=postgres&db=postgres&ns=public&sql=";
        await browser.GetStringAsync("/");
        await PostAsync(browser, "/", new()
        {
            ["auth[driver]"] = "pgsql",
            ["auth[server]"] = "db",
            ["auth[username]"] = "postgres",
            ["auth[password]"] = "only-for-tests",
            ["auth[db]"] = "postgres",
        });
        var token = FormToken().Match(await browser.GetStringAsync(Editor)).Groups[1].Value;
        return await PostAsync(browser, Editor, new() { ["query"] = statement, ["token"] = token });
    }

    public static Task<bool> CanConnectAsync(TestMachine machine, int port) => TcpPorts.CanConnectAsync(machine.Address, port);

    private static async Task<string> PostAsync(HttpClient browser, string path, Dictionary<string, string> form)
    {
        using var content = new FormUrlEncodedContent(form);
        using var response = await browser.PostAsync(path, content);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    [GeneratedRegex("""name=["']token["'] value=["']([^"']+)""")]
    private static partial Regex FormToken();
}
