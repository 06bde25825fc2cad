using Actors.Client.Volumes.Copying;
using Actors.Client.Volumes.Mirrors;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>The copy that a standby of files has.</summary>
public sealed class MirrorTests : TestTrees
{
    private readonly MirrorPair _pair;

    public MirrorTests() => _pair = new MirrorPair(Source, Folder);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_copy_has_a_whole_state_whenever_a_round_ends_or_breaks_off(int seed)
    {
        var random = new Random(seed);
        await _pair.RunAsync();
        for (var round = 0; round < 25; round++)
        {
            var before = Describe(_pair.Copy);
            var breaksOff = random.Next(3) == 0;
            for (var i = 0; i < 8; i++) Change(random);
            _pair.AfterPass = sent =>
            {
                if (breaksOff && sent > 1) throw new IOException("The link is gone");
                Change(random);
                File.AppendAllText($"{Source}/log", ".");
            };

            var failure = await Record.ExceptionAsync(_pair.RunAsync);

            Assert.Equal(breaksOff ? "The link is gone" : null, failure?.Message);
            Assert.Equal(breaksOff ? before : Describe(Source), Describe(_pair.Copy));
        }

        Assert.True(_pair.Freezes > 0);
    }

    [Fact]
    public async Task Quiet_tasks_are_not_frozen_and_a_restarted_agent_sends_only_the_changes()
    {
        Shell(OddFiles);
        Assert.InRange(await _pair.RunAsync(), 1_000_000, 2_000_000);
        _pair.RestartSender();
        Shell("echo changed >data1x; rm -r small");

        Assert.InRange(await _pair.RunAsync(), 1, 20_000);
        Assert.Equal(Describe(Source), Describe(_pair.Copy));
        Assert.Equal(0, _pair.Freezes);
    }

    [Fact]
    public void A_pass_that_was_applied_in_part_can_be_applied_again()
    {
        var random = new Random(3);
        var known = new CopiedTree();
        var journal = Path.Combine(Path.GetDirectoryName(Directory.CreateDirectory(_pair.Copy).FullName)!, "committed");
        for (var round = 0; round < 40; round++)
        {
            for (var i = 0; i < 8; i++) Change(random);
            var pass = new MemoryStream();
            var wire = new TreeWire(new BinaryWriter(pass));
            new TreeCopy(Source, wire, TimeProvider.System, default) { Known = known, IsContinuous = true }.Pass();
            wire.EndPass(isLast: false);

            Assert.Throws<EndOfStreamException>(() => Recover(pass.ToArray()[..random.Next((int)pass.Length)]));
            Recover(pass.ToArray());
            Assert.Equal(Describe(Source), Describe(_pair.Copy));
        }

        void Recover(byte[] pass)
        {
            File.WriteAllBytes(Path.Combine(Directory.CreateDirectory(journal).FullName, "000 volume.7"), pass);
            MirrorReceiver.Recover(Path.GetDirectoryName(journal)!);
        }
    }
}
